package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;
import java.lang.reflect.Parameter;
import java.lang.reflect.ParameterizedType;
import java.net.URI;
import java.util.List;

/** The parameters that both extensions provide. Stateless. */
final class EtcdParameters {
    private EtcdParameters() {}

    static boolean supports(Parameter parameter) {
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
