package dev.cairn.spring;

import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.TypeMismatchException;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.ConstructorBound;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.properties.ConfigurationPropertiesBeans;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.Ordered;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.util.ClassUtils;
import org.springframework.util.PlaceholderResolutionException;

/** Finds values of the wrong type during a refresh, and reports failures of the application. Thread-safe. */
final class TypeCheck implements ApplicationListener<EnvironmentChangeEvent>, Ordered {
    private static final Logger LOG = LoggerFactory.getLogger(TypeCheck.class);

    private final ConfigurableApplicationContext application;

    TypeCheck(ConfigurableApplicationContext application) {
        this.application = application;
    }

    /** After the libraries that drop their caches of the environment, and before Spring changes the beans. */
    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE + 5;
    }

    /** Binds a new instance of each bean whose properties have changed. The exception ends the refresh. */
    @Override
    public void onApplicationEvent(EnvironmentChangeEvent event) {
        ConfigurationPropertiesBeans bound =
                application.getBeanProvider(ConfigurationPropertiesBeans.class).getIfUnique();
        if (!ConfigLoader.REFRESHED.isBound() || bound == null) {
            return;
        }
        List<ConfigurationPropertyName> changed = event.getKeys().stream()
                .map(key -> ConfigurationPropertyName.adapt(key, '.'))
                .toList();
        ConfigurableListableBeanFactory beans = application.getBeanFactory();
        for (String name : beans.getBeanNamesForAnnotation(ConfigurationProperties.class)) {
            ConfigurationProperties annotation = beans.findAnnotationOnBean(name, ConfigurationProperties.class);
            if (annotation == null
                    || changed.stream().noneMatch(ConfigurationPropertyName.of(annotation.prefix())::isAncestorOf)) {
                continue;
            }
            if (isBoundByConstructor(name)) {
                // A wrong value would fail the next start of all instances.
                check(() -> ConstructorBound.from(beans, name, Objects.requireNonNull(beans.getType(name))));
                LOG.warn(
                        "The changes under {} take effect at the next start, because their bean is immutable.",
                        annotation.prefix());
            } else if (bound.getBeanNames().contains(name)) {
                check(() -> bindCopy(name));
            }
        }
    }

    private boolean isBoundByConstructor(String name) {
        ConfigurableListableBeanFactory beans = application.getBeanFactory();
        return beans.containsBeanDefinition(name)
                && beans.getBeanDefinition(name).getAttribute(BindMethod.class.getName()) == BindMethod.VALUE_OBJECT;
    }

    private void bindCopy(String name) {
        Object copy = BeanUtils.instantiateClass(ClassUtils.getUserClass(application.getBean(name)));
        application
                .getBean(ConfigurationPropertiesBindingPostProcessor.class)
                .postProcessBeforeInitialization(copy, name);
    }

    /** Creates the beans with {@code @RefreshScope}, as at the start. They would otherwise fail in each later use. */
    void checkScopedBeans() {
        ConfigurableListableBeanFactory beans = application.getBeanFactory();
        for (String name : beans.getBeanDefinitionNames()) {
            BeanDefinition definition = beans.getBeanDefinition(name);
            if (RefreshAutoConfiguration.REFRESH_SCOPE_NAME.equals(definition.getScope()) && !definition.isLazyInit()) {
                check(() -> beans.getBean(name));
            }
        }
    }

    /** Other failures prove nothing: a copy lacks what the application has set, and a bean may need a server. */
    private static void check(Runnable creation) {
        try {
            creation.run();
        } catch (BeansException e) {
            if (e.contains(ConversionFailedException.class)
                    || e.contains(TypeMismatchException.class)
                    || e.contains(PlaceholderResolutionException.class)) {
                throw e;
            }
        }
    }

    /** The messages of such exceptions quote values, which may be secrets. So only names and places are passed on. */
    static SetupException withoutValues(Throwable failure) {
        String culprit = "The application";
        for (Throwable each = failure; each != null; each = each.getCause()) {
            if (each instanceof BindException binding) {
                culprit = "The property " + binding.getName() + " of the type "
                        + binding.getTarget().getType();
            } else if (each instanceof BeanCreationException creation && creation.getBeanName() != null) {
                culprit = "The bean " + creation.getBeanName();
            }
        }
        Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
        Exception place = new IllegalStateException(root.getClass().getName());
        place.setStackTrace(root.getStackTrace());
        return new SetupException(
                culprit + " refuses the imported configuration with "
                        + root.getClass().getSimpleName() + ".",
                "Correct the value.",
                place);
    }
}
