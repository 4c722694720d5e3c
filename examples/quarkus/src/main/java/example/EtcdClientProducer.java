package example;

import io.etcd.jetcd.Client;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.net.URI;
import org.eclipse.microprofile.config.inject.ConfigProperty;

@Singleton
public class EtcdClientProducer {
    @Produces
    @Singleton
    Client connect(@ConfigProperty(name = "etcd.endpoint") URI endpoint) {
        return Client.builder().endpoints(endpoint).build();
    }

    void close(@Disposes Client client) {
        client.close();
    }
}
