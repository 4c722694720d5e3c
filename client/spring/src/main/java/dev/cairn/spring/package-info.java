/**
 * The starter for Spring Boot. Its API is the properties under {@code cairn} and the beans that {@link
 * dev.cairn.spring.CairnAutoConfiguration} declares. Read that class first, then {@code CairnProperties}.
 *
 * <p>{@code ConfigImport} is the imported configuration, and {@code ConfigRefresher} changes it. {@code
 * AutoRegistration} offers the application to callers.
 *
 * <p>All beans are thread-safe. The refresh and the registration each have a thread.
 * {@code cairn-embedded}, Spring Boot's health module
 * and Spring Integration are optional, so only conditionally loaded classes may refer to them.
 */
@NullMarked
package dev.cairn.spring;

import org.jspecify.annotations.NullMarked;
