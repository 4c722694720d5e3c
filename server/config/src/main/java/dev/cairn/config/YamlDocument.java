package dev.cairn.config;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.AbstractConstruct;
import org.yaml.snakeyaml.constructor.Construct;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Parses YAML into plain data: maps, lists, strings, booleans and {@link Numeral}s. Scalars have the types that etcd's
 * parser gives them, which differ from YAML 1.1: a date and {@code 1:30} are text, {@code 0o17} and {@code 09} are
 * numbers, and a number with a fraction or an exponent may still be whole. Tags that would build other objects, deep
 * nesting and alias bombs are refused. Stateless.
 */
final class YamlDocument {
    private static final int NESTING_MAX = 32;
    private static final int ALIASES_MAX = 50;

    /** etcd prints numbers from this value on with an exponent, which integer fields reject. */
    private static final BigDecimal WHOLE_END = new BigDecimal("1e21");

    /** The beginnings of the library's common messages, up to where they quote the document. */
    private static final List<String> PROBLEMS = List.of(
            "mapping values are not allowed here",
            "sequence entries are not allowed here",
            "could not find expected ':'",
            "expected <block end>",
            "expected ',' or ']'",
            "expected ',' or '}'",
            "found unexpected end of stream",
            "found unknown escape character",
            "found undefined alias",
            "special characters are not allowed",
            "Nesting Depth exceeded",
            "Number of aliases for non-scalar nodes exceeds the specified max");

    private YamlDocument() {}

    /**
     * A number with its spelling, which an option that takes text needs: {@code 010} is not the name {@code 8}.
     *
     * @param value a {@link BigInteger} if the number is whole, otherwise a {@link Double}
     */
    record Numeral(Number value, String text) {
        @Override
        public String toString() {
            return text;
        }
    }

    /**
     * Returns the first document, as etcd reads only that; an empty map if there is none.
     *
     * @param ignored is told of each part of the text that has no effect
     * @param dropped gets the content of later documents, and each section that a later one of the same name replaces
     */
    static Object parse(String text, int sizeMax, Consumer<String> ignored, Consumer<Map<?, ?>> dropped)
            throws ConfigException {
        LoaderOptions options = new LoaderOptions();
        options.setCodePointLimit(sizeMax);
        options.setNestingDepthLimit(NESTING_MAX);
        options.setMaxAliasesForCollections(ALIASES_MAX);
        options.setAllowRecursiveKeys(false);
        options.setAllowDuplicateKeys(true);
        // The library's warning would bypass the log.
        options.setWarnOnDuplicateKeys(false);
        try {
            DumperOptions dump = new DumperOptions();
            Yaml yaml = new Yaml(
                    new PlainData(options, ignored, dropped), new Representer(dump), dump, options, new GoScalars());
            Iterator<Object> documents =
                    yaml.loadAll(YamlBlanks.normalized(text, options)).iterator();
            Object document = documents.hasNext() ? documents.next() : null;
            if (dropRest(documents, dropped)) {
                ignored.accept("all that follows the first document");
            }
            return document == null ? Map.of() : document;
        } catch (MarkedYAMLException e) {
            String where = e.getProblemMark() == null
                    ? ""
                    : "line " + (e.getProblemMark().getLine() + 1) + ": ";
            throw failure(where + describe(e.getProblem()));
        } catch (YAMLException e) {
            throw failure(describe(e.getMessage()));
        } catch (StackOverflowError e) {
            // The nesting limit does not cover every path of the parser. The stack has been unwound here.
            throw failure("document is nested too deeply");
        } catch (RuntimeException e) {
            // The library throws these when a tag does not fit its value: no digits after !!int, a list after !!set.
            throw failure("a tag or an escape does not fit its value");
        }
    }

    private static ConfigException failure(String reason) {
        return new ConfigException("error converting YAML to JSON: yaml: " + reason);
    }

    /** Returns a constant text, because the library's messages quote the document, which may hold a password. */
    private static String describe(@Nullable String problem) {
        String text = String.valueOf(problem);
        if (text.startsWith("found character ")) {
            return "found character that cannot start any token. Do not use a TAB for indentation, and quote a value"
                    + " that begins with '@', '`' or '%'";
        }
        return PROBLEMS.stream()
                .filter(text::startsWith)
                .findFirst()
                .orElse("invalid syntax or tag; quote a value that has special characters");
    }

    /** Returns whether the remaining documents have any content. */
    private static boolean dropRest(Iterator<Object> documents, Consumer<Map<?, ?>> dropped) {
        try {
            boolean hasContent = false;
            while (documents.hasNext()) {
                Object document = documents.next();
                hasContent |= document != null;
                if (document instanceof Map<?, ?> map) {
                    dropped.accept(map);
                }
            }
            return hasContent;
        } catch (RuntimeException e) {
            return true;
        }
    }

    /** Determines the type of a plain scalar. */
    private static final class GoScalars extends Resolver {
        private static final Pattern INT =
                Pattern.compile("[-+]?(?:0|[1-9][0-9_]*|0_*[0-7][0-7_]*|0[oO][0-7_]+|0[xX][0-9a-fA-F_]+|0[bB][01_]+)");
        private static final Pattern FLOAT =
                Pattern.compile("[-+]?(?:\\.[0-9_]+|[0-9][0-9_]*(?:\\.[0-9_]*)?)(?:[eE][-+]?[0-9]+)?"
                        + "|[-+]?\\.(?:inf|Inf|INF)|\\.(?:nan|NaN|NAN)");

        @Override
        public void addImplicitResolver(Tag tag, Pattern pattern, String first, int limit) {
            if (tag.equals(Tag.INT)) {
                super.addImplicitResolver(tag, INT, first, limit);
            } else if (tag.equals(Tag.FLOAT)) {
                super.addImplicitResolver(tag, FLOAT, first, limit);
            } else if (!tag.equals(Tag.TIMESTAMP)) {
                super.addImplicitResolver(tag, pattern, first, limit);
            }
        }
    }

    private static final class PlainData extends SafeConstructor {
        private final Consumer<String> ignored;
        private final Consumer<Map<?, ?>> dropped;

        PlainData(LoaderOptions options, Consumer<String> ignored, Consumer<Map<?, ?>> dropped) {
            super(options);
            this.dropped = dropped;
            this.ignored = ignored;
            yamlConstructors.put(Tag.INT, new Whole());
            yamlConstructors.put(Tag.FLOAT, new Fraction());
        }

        /** As in etcd, a local tag such as Ansible's {@code !unsafe} has no effect. */
        @Override
        protected Construct getConstructor(Node node) {
            if (node.getTag().getValue().startsWith("!")) {
                node.setTag(node instanceof ScalarNode ? Tag.STR : node instanceof MappingNode ? Tag.MAP : Tag.SEQ);
            }
            return super.getConstructor(node);
        }

        @Override
        protected void processDuplicateKeys(MappingNode mapping, boolean forceStringKeys) {
            Map<String, NodeTuple> seen = new HashMap<>();
            for (NodeTuple entry : mapping.getValue()) {
                if (entry.getKeyNode() instanceof ScalarNode key
                        && !key.getTag().equals(Tag.MERGE)) {
                    NodeTuple earlier = seen.put(key.getValue(), entry);
                    if (earlier != null) {
                        ignored.accept("the key in line "
                                + (earlier.getKeyNode().getStartMark().getLine() + 1) + ", which line "
                                + (key.getStartMark().getLine() + 1) + " repeats");
                        if (earlier.getValueNode() instanceof MappingNode section) {
                            dropped.accept(Map.of(key.getValue(), constructObject(section)));
                        }
                    }
                }
            }
            super.processDuplicateKeys(mapping, forceStringKeys);
        }

        private final class Whole extends AbstractConstruct {
            @Override
            public Object construct(Node node) {
                String text = constructScalar((ScalarNode) node);
                try {
                    return new Numeral(GoSyntax.whole(text.replace("_", "")), text);
                } catch (ConfigException e) {
                    throw new YAMLException("not a whole number", e);
                }
            }
        }

        /** A number without a fractional part is whole, however it is written. */
        private final class Fraction extends ConstructYamlFloat {
            @Override
            public Object construct(Node node) {
                return new Numeral(value((Double) super.construct(node)), constructScalar((ScalarNode) node));
            }

            private static Number value(Double number) {
                if (number.isInfinite() || number.isNaN() || number != Math.rint(number)) {
                    return number;
                }
                BigDecimal exact = new BigDecimal(number);
                return exact.abs().compareTo(WHOLE_END) < 0 ? exact.toBigInteger() : number;
            }
        }
    }
}
