package dev.cairn.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.util.StringUtils;

/** A fault in the application's settings, which {@link SetupFailureAnalyzer} reports without a stack trace. */
final class SetupException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    private final String problem;
    private final String action;

    SetupException(String problem, String action) {
        this(problem, action, null);
    }

    SetupException(String problem, String action, @Nullable Throwable cause) {
        super(StringUtils.trimTrailingCharacter(problem, '.') + ". " + action, cause);
        this.problem = problem;
        this.action = action;
    }

    String problem() {
        return problem;
    }

    FailureAnalysis analysis() {
        return new FailureAnalysis(problem, action, this);
    }
}
