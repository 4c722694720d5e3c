package dev.cairn.spring;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.TypeMismatchException;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;

/** Takes the place of Spring's report of a failed start if that would quote an imported value. Immutable. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class RefusedValueAnalyzer implements FailureAnalyzer {
    private final @Nullable Environment environment;

    RefusedValueAnalyzer(@Nullable Environment environment) {
        this.environment = environment;
    }

    @Override
    public @Nullable FailureAnalysis analyze(Throwable failure) {
        boolean quotes = Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .flatMap(RefusedValueAnalyzer::quotedValues)
                .anyMatch(value -> isImported(value.toString()));
        return quotes ? TypeCheck.withoutValues(failure).analysis() : null;
    }

    private static Stream<Object> quotedValues(Throwable cause) {
        return switch (cause) {
            case ConversionFailedException conversion -> Stream.ofNullable(conversion.getValue());
            case TypeMismatchException mismatch -> Stream.ofNullable(mismatch.getValue());
            case BindException binding ->
                Stream.ofNullable(binding.getProperty()).map(ConfigurationProperty::getValue);
            case BindValidationException invalid ->
                invalid.getValidationErrors().getBoundProperties().stream().map(ConfigurationProperty::getValue);
            default -> Stream.empty();
        };
    }

    /** Compares texts, because placeholders and the wrappers of other libraries hide where a value is from. */
    private boolean isImported(String value) {
        return !value.isEmpty()
                && environment instanceof ConfigurableEnvironment sources
                && ConfigImport.of(sources).stream()
                        .flatMap(imported -> imported.state().inUse().keys().values().stream())
                        .flatMap(List::stream)
                        .anyMatch(key -> key.value().contains(value));
    }
}
