package dev.cairn.spring;

import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.boot.context.event.SpringApplicationEvent;
import org.springframework.context.ApplicationListener;

/** Looks after a member that the import has started before Spring had its logging and its beans. Stateless. */
final class StartListener implements ApplicationListener<SpringApplicationEvent> {
    @Override
    public void onApplicationEvent(SpringApplicationEvent event) {
        if (!ConfigLoader.CAN_EMBED) {
            return;
        }
        // Spring's own listeners, which import and set the logging up, come before this one.
        if (event instanceof ApplicationEnvironmentPreparedEvent) {
            Nodes.releaseLogs();
        } else if (event instanceof ApplicationFailedEvent) {
            Nodes.closeUnadopted();
        }
    }
}
