package example;

import dev.cairn.client.Leadership;
import dev.cairn.embedded.EtcdNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Elects one instance, which would run the work that must not run twice. */
@Component
class Coordinator {
    private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);

    private final EtcdNode node;
    private CompletableFuture<Leadership> campaign;

    Coordinator(EtcdNode node) {
        this.node = node;
        campaign = campaign();
    }

    private CompletableFuture<Leadership> campaign() {
        CompletableFuture<Leadership> won =
                node.client().withSessionTtl(Duration.ofSeconds(3)).async().campaign("/coordinator", node.name());
        won.thenAccept(leadership -> LOG.info("{} coordinates with token {}", node.name(), leadership.fencingToken()));
        return won;
    }

    @Scheduled(fixedDelay = 500)
    void campaignAgainAfterALoss() {
        if (campaign.isCompletedExceptionally()
                || (campaign.isDone() && !campaign.join().isHeld())) {
            campaign = campaign();
        }
    }
}
