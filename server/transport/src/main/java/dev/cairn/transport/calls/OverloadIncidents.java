package dev.cairn.transport.calls;

import dev.cairn.incident.Incident;
import dev.cairn.serving.OverloadListener;
import dev.cairn.threads.ThreadOwner;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** Reports the losses of a port to the diagnosis of its member. Stateless. */
public final class OverloadIncidents implements OverloadListener {
    @Override
    public void onEachLoss() {
        ThreadOwner.countRefusal();
    }

    @Override
    public void onLoss(Loss loss, @Nullable SocketAddress client) {
        Incident incident = switch (loss) {
            case REQUEST -> Incident.REQUEST_REFUSED;
            case RESPONSES -> Incident.RESPONSES_DROPPED;
            case CONNECTION -> Incident.CONNECTION_EVICTED;
        };
        ThreadOwner.report(incident, client == null ? "" : "client " + client);
    }
}
