package dev.cairn.spring;

import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.context.ApplicationListener;

/** Closes a member that no bean has taken over. Stateless. */
final class FailedStartListener implements ApplicationListener<ApplicationFailedEvent> {
    @Override
    public void onApplicationEvent(ApplicationFailedEvent event) {
        if (ConfigLoader.CAN_EMBED) {
            Nodes.closeUnadopted();
        }
    }
}
