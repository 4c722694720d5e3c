package dev.cairn.spring;

import org.springframework.beans.BeanWrapperImpl;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;

/**
 * Spring Cloud Gateway builds its routes after a refresh has returned, and keeps the former ones if that fails. Its
 * event is known by name, so that the starter needs no gateway. Thread-safe.
 */
record RouteFailures(ConfigImport imported) implements ApplicationListener<ApplicationEvent> {
    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        if (event.getClass().getSimpleName().equals("RefreshRoutesResultEvent")) {
            imported.setRefusedRoutes(
                    new BeanWrapperImpl(event).getPropertyValue("throwable") == null
                            ? null
                            : "The gateway keeps its former routes, because it refuses the new ones. The log has the cause.");
        }
    }
}
