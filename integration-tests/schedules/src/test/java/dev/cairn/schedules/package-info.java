/**
 * Tests of the hand-overs between threads, under controlled schedules. Fray runs a scenario on the real classes many
 * times. It lets one thread run at a time, and at each lock, volatile access and wait a scheduler chooses which goes
 * on.
 *
 * <p>Read first: {@code Scenario} (what is explored), {@code Schedule} (what a scenario can use), {@code PlantedRace}
 * (what each must find) and {@code SchedulesTest}.
 *
 * <p>A scenario ends by waiting until all threads are idle, and then checks that all work is done. Its loops have no
 * timers, which would hide a lost wake-up. Thresholds are tiny, so that a few operations reach every path. Races on
 * plain fields and in native code are not explored.
 */
package dev.cairn.schedules;
