package dev.cairn.member.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The active alarms and the members that raised them. Changed on the apply loop; any thread may read the list, because
 * each change replaces it as a whole. The {@code alarm} table holds one row per alarm: the key is the encoded
 * {@link AlarmMember}, the value is empty.
 */
public final class Alarms {
    /** Receives each alarm that is raised or disarmed. Called on the apply loop, and at start. */
    public interface Listener {
        void onAlarm(long memberId, AlarmType type, boolean raised);
    }

    private final Tables tables;
    private final Listener listener;
    private volatile List<AlarmMember> active = List.of();
    private final AtomicLong changes = new AtomicLong();

    /** Loads the alarms from the table. */
    public Alarms(Tables tables) {
        this(tables, (memberId, type, raised) -> {});
    }

    /** Loads the alarms from the table and reports them to the listener as raised. */
    public Alarms(Tables tables, Listener listener) {
        this.tables = tables;
        this.listener = listener;
        restore();
    }

    /** Reloads the alarms after a snapshot has replaced the table. Apply loop only. */
    public void restore() {
        List<AlarmMember> before = active;
        changes.incrementAndGet();
        active = load(tables);
        for (AlarmMember alarm : before) {
            if (!active.contains(alarm)) {
                listener.onAlarm(alarm.getMemberID(), alarm.getAlarm(), false);
            }
        }
        for (AlarmMember alarm : active) {
            if (!before.contains(alarm)) {
                listener.onAlarm(alarm.getMemberID(), alarm.getAlarm(), true);
            }
        }
    }

    private static List<AlarmMember> load(Tables tables) {
        List<AlarmMember> loaded = new ArrayList<>();
        tables.forEach(Table.ALARM, (key, value) -> {
            try {
                loaded.add(AlarmMember.parseFrom(key));
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException("invalid key in alarm table: " + key, e);
            }
        });
        return List.copyOf(loaded);
    }

    /** Grows when an alarm is raised or may have been, so that a reader does not miss one that is disarmed at once. */
    long changes() {
        return changes.get();
    }

    /** Whether this member has raised the alarm. */
    public boolean isActive(long memberId, AlarmType type) {
        for (AlarmMember alarm : active) {
            if (alarm.getMemberID() == memberId && alarm.getAlarm() == type) {
                return true;
            }
        }
        return false;
    }

    /** All active alarms, or those of one type unless the type is NONE. */
    public List<AlarmMember> list(AlarmType type) {
        return type == AlarmType.NONE
                ? active
                : active.stream().filter(a -> a.getAlarm() == type).toList();
    }

    /** Whether any member has raised the alarm. */
    public boolean isActive(AlarmType type) {
        for (AlarmMember alarm : active) {
            if (alarm.getAlarm() == type) {
                return true;
            }
        }
        return false;
    }

    /** As in etcd, a type that is not in the enumeration is kept as its number. */
    static AlarmMember of(long memberId, int type) {
        return AlarmMember.newBuilder()
                .setMemberID(memberId)
                .setAlarmValue(type)
                .build();
    }

    /** Raises the alarm. Idempotent. */
    AlarmMember activate(AlarmMember alarm) {
        if (!active.contains(alarm)) {
            List<AlarmMember> next = new ArrayList<>(active);
            next.add(alarm);
            next.sort(Comparator.comparing(AlarmMember::getMemberID, Long::compareUnsigned)
                    .thenComparing(AlarmMember::getAlarmValue));
            changes.incrementAndGet();
            active = List.copyOf(next);
            tables.put(Table.ALARM, alarm.toByteString(), ByteString.EMPTY);
            listener.onAlarm(alarm.getMemberID(), alarm.getAlarm(), true);
        }
        return alarm;
    }

    /** Disarms the alarm. Returns whether it was active. */
    boolean deactivate(AlarmMember alarm) {
        if (!active.contains(alarm)) {
            return false;
        }
        active = active.stream().filter(a -> !a.equals(alarm)).toList();
        tables.delete(Table.ALARM, alarm.toByteString());
        listener.onAlarm(alarm.getMemberID(), alarm.getAlarm(), false);
        return true;
    }

    /** The proposal that raises or disarms an alarm of a member. */
    public static InternalRaftRequest.Builder proposal(AlarmRequest.AlarmAction action, long member, AlarmType type) {
        return InternalRaftRequest.newBuilder()
                .setAlarm(AlarmRequest.newBuilder()
                        .setAction(action)
                        .setMemberID(member)
                        .setAlarm(type));
    }

    /** The types of the active alarms of this member. */
    public List<AlarmType> activeOf(long memberId) {
        return Stream.of(AlarmType.CORRUPT, AlarmType.NOSPACE)
                .filter(type -> isActive(memberId, type))
                .toList();
    }
}
