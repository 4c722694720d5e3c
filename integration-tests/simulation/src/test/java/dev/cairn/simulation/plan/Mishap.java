package dev.cairn.simulation.plan;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * A fault of a disk or a slip of the operator. Immutable.
 *
 * @param machines the numbers of the machines that it hits; machine 0 leads at first
 * @param mended those of them on which it ends
 */
public record Mishap(Kind kind, List<Integer> machines, List<Integer> mended, int atSeconds, int lastsSeconds) {
    public enum Kind {
        /** The machines start without their volumes. */
        VOLUMES_MISSING,
        /** They start without the volumes of their logs. */
        LOGS_MISSING,
        /** One disk is empty for good. */
        DISK_LOST,
        /** One directory is put back to an older copy. */
        OLDER_COPY,
        /** A second process has the settings of one member, which is restarted later. */
        TWIN,
        /** All machines but one are restored from a snapshot. The last one follows later. */
        RESTORE_FORGETS_ONE,
        /** A new machine starts before it is added. */
        START_BEFORE_ADD,
        /** The stores have a damaged record that no client reads. The scrub of the last one finds it. */
        LATENT_DAMAGE,
        /** One value in the leader's store is wrong, and has a valid checksum. */
        LEADER_DIFFERS;

        /** Whether every voter keeps what it has acknowledged, or else is kept out by its directory ID. */
        public boolean keepsRaftsAssumptions() {
            return switch (this) {
                case LOGS_MISSING, DISK_LOST, TWIN, START_BEFORE_ADD, LATENT_DAMAGE -> true;
                case VOLUMES_MISSING, OLDER_COPY, RESTORE_FORGETS_ONE, LEADER_DIFFERS -> false;
            };
        }
    }

    public static Mishap draw(SplittableRandom random, int voters) {
        Kind kind = Kind.values()[random.nextInt(Kind.values().length)];
        List<Integer> all = IntStream.range(0, voters).boxed().toList();
        int one = random.nextInt(voters);
        List<Integer> machines = switch (kind) {
            case VOLUMES_MISSING, LOGS_MISSING -> random.nextBoolean() ? all : some(random, all);
            case LATENT_DAMAGE -> one > 0 && random.nextBoolean() ? List.of(0, one) : List.of(one);
            default -> List.of(one);
        };
        List<Integer> mended = random.nextBoolean() ? machines : some(random, machines);
        return new Mishap(kind, machines, mended, random.nextInt(20), 8 + random.nextInt(20));
    }

    /** At least one. */
    private static List<Integer> some(SplittableRandom random, List<Integer> machines) {
        int sure = machines.get(random.nextInt(machines.size()));
        return machines.stream()
                .filter(machine -> machine == sure || random.nextInt(3) == 0)
                .toList();
    }
}
