package example;

import dev.cairn.client.Candidacy;
import dev.cairn.client.EtcdClient;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/** Elects one instance, which would run the work that must not run twice. */
@Component
class Coordinator implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);

    private final Candidacy candidacy;

    Coordinator(EtcdClient client, @Value("${etcd.name}") String name) {
        candidacy = client.elect(
                "/coordinator",
                name,
                leadership -> LOG.info("{} coordinates with token {}", name, leadership.fencingToken()),
                () -> LOG.info("{} no longer coordinates", name));
        client.addQuorumListener(contact -> LOG.info("{} is in contact with a quorum: {}", name, contact));
    }

    /** Spring calls this before it closes the client, so the work stops before another instance takes over. */
    @Override
    public void close() {
        candidacy.close();
    }
}
