package dev.cairn.config;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The three programs that users confuse, with the words that each of them takes. It suggests what an unknown command or
 * flag stands for, also if that belongs to another program. Immutable.
 */
public enum Program {
    ETCD("the server", "gateway, grpc-proxy", ""),
    ETCDCTL(
            "the client",
            "alarm, auth, check datascale, check perf, compaction, del, downgrade, elect, endpoint, get, lease, lock,"
                    + " make-mirror, member list, member update, move-leader, put, role, snapshot save, txn, user,"
                    + " watch",
            "--cacert, --cert, --cluster, --command-timeout, --dial-timeout, --endpoints, --key, --learner, --password,"
                    + " --peer-urls, --user, --write-out"),
    ETCDUTL(
            "the tool for operators",
            "audit, backup, check, defrag, doctor, dump, export, hashkv, log, member, preflight, quota, recover, snapshot, top,"
                    + " undo",
            "--bump-revision, --mark-compacted, --skip-hash-check, --to-revision, --to-time");

    private final String role;
    private final List<String> commands;
    private final String flags;

    Program(String role, String commands, String flags) {
        this.role = role;
        this.commands = List.of(commands.split(", ", -1));
        this.flags = flags;
    }

    /** The commands that another program suggests. Those of etcdctl that etcdutl has too are left out. */
    public List<String> commands() {
        return commands;
    }

    /** All flags of the server, and those of the tools that are most likely to be given to another program. */
    List<String> flags() {
        return this == ETCD
                ? Options.all().stream()
                        .filter(option -> option.kind != Option.Kind.IGNORED)
                        .map(option -> "--" + option.name)
                        .toList()
                : List.of(flags.split(", ", -1));
    }

    /**
     * A hint about a command that this program does not have; empty if there is none.
     *
     * @param group the words before the unknown one, each followed by a space
     * @param words the unknown word, and those after it
     * @param known the commands of the group
     */
    public String commandHint(String group, List<String> words, Collection<String> known) {
        String line = group + String.join(" ", words) + " ";
        return others().flatMap(other -> other.commands.stream()
                        .filter(command -> line.startsWith(command + " ") && command.length() > group.length())
                        .map(command -> other.owns("'" + command + "'", "command")))
                .findFirst()
                .or(() -> Spelling.nearest(words.getFirst(), known).map(name -> didYouMean(group + name)))
                .or(() -> others().flatMap(other -> other.nearCommand(group, words.getFirst()).stream())
                        .findFirst())
                .orElse("");
    }

    /** A hint about a flag that this program does not have; empty if there is none. Flags have their dashes. */
    public String flagHint(String flag, Collection<String> known) {
        return others().filter(other -> other.flags().contains(flag))
                .map(other -> other.owns(flag, "flag"))
                .findFirst()
                .or(() -> Spelling.nearest(flag, known).map(name -> "did you mean " + name + "?"))
                .or(() -> others().flatMap(other ->
                                Spelling.nearest(flag, other.flags()).map(name -> other.owns(name, "flag")).stream())
                        .findFirst())
                .orElse("");
    }

    private Optional<String> nearCommand(String group, String word) {
        List<String> ofGroup = commands.stream()
                .filter(command -> command.startsWith(group))
                .map(command -> command.substring(group.length()))
                .toList();
        return Spelling.nearest(word, ofGroup).map(name -> didYouMean(group + name));
    }

    private Stream<Program> others() {
        return Stream.of(values()).filter(other -> other != this);
    }

    private String didYouMean(String command) {
        return "did you mean '" + this + " " + command + "'?";
    }

    private String owns(String word, String kind) {
        return word + " is a " + kind + " of " + this + ", " + role;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
