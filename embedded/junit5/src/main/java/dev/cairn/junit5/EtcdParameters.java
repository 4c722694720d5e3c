package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.ParameterizedType;
import java.net.URI;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;

/** The parameters that both extensions provide. Stateless. */
final class EtcdParameters {
    private static final String PARAMS = "org.junit.jupiter.params.";

    private EtcdParameters() {}

    static boolean supports(ParameterContext parameter, ExtensionContext context) {
        return hasProvidedType(parameter.getParameter()) && parameter.getIndex() >= argumentCount(parameter, context);
    }

    /** The number of parameters that the source of a parameterized test fills. They come first. */
    private static int argumentCount(ParameterContext parameter, ExtensionContext context) {
        if (!isParameterized(parameter.getDeclaringExecutable(), new HashSet<>())) {
            return 0;
        }
        // By reflection, because the library is optional, and has moved this class.
        for (String name : List.of(PARAMS + "ParameterInfo", PARAMS + "support.ParameterInfo")) {
            try {
                Class<?> type = Class.forName(name);
                Object info = type.getMethod("get", ExtensionContext.class).invoke(null, context);
                Method arguments = type.getMethod("getArguments");
                if (info != null) {
                    return (int) arguments.getReturnType().getMethod("size").invoke(arguments.invoke(info));
                }
            } catch (ReflectiveOperationException e) {
                // Not this version of JUnit.
            }
        }
        // JUnit 5.12 does not tell.
        return 1;
    }

    private static boolean isParameterized(AnnotatedElement element, Set<Class<?>> seen) {
        return Stream.of(element.getAnnotations())
                .map(Annotation::annotationType)
                .anyMatch(type -> type.getName().equals(PARAMS + "ParameterizedTest")
                        || (seen.add(type) && isParameterized(type, seen)));
    }

    private static boolean hasProvidedType(Parameter parameter) {
        if (parameter.getParameterizedType() instanceof ParameterizedType generic) {
            return generic.getRawType() == List.class && generic.getActualTypeArguments()[0] == URI.class;
        }
        return parameter.getType() == EmbeddedEtcd.class || parameter.getType() == URI.class;
    }

    static Object resolve(Parameter parameter, EmbeddedEtcd etcd) {
        if (parameter.getType() == EmbeddedEtcd.class) {
            return etcd;
        }
        return parameter.getType() == URI.class ? etcd.clientUri() : etcd.clientUris();
    }
}
