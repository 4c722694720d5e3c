package dev.cairn.simulation;

import dev.cairn.member.stop.StartException;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.simulation.plan.DrawnLimits;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.virtual.PowerCutDisk;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The volume that a machine has mounted, what the run knows about its contents, and what faults and operators do to
 * it. A method that returns false has found the machine in a state that does not allow its fault.
 */
final class SimVolume {
    private final World world;
    private final SimMember machine;
    private final DrawnLimits drawn;
    private final SplittableRandom random;
    private final LongSupplier syncNanos;
    private SimStorage storage;

    /** The volume that is not mounted. */
    private @Nullable SimStorage unmounted;

    private boolean restored;

    /** The directory IDs that are durable on the disk. */
    private String remembered = "";

    /** Whether the disk was emptied or restored, and no member has served from it since. */
    private boolean forgot;

    /** Whether a member has started on the disk. */
    private boolean used;

    /** While an operator works on the disk, its syncs take no time. */
    private boolean offline;

    SimVolume(World world, SimMember machine, DrawnLimits drawn, SplittableRandom random, LongSupplier syncNanos) {
        this.world = world;
        this.machine = machine;
        this.drawn = drawn;
        this.random = random;
        this.syncNanos = () -> offline ? 0 : syncNanos.getAsLong();
        storage = newStorage();
    }

    private SimStorage newStorage() {
        PowerCutDisk disk = new PowerCutDisk(world.scheduler()::now, random, syncNanos);
        return new SimStorage(disk, random, drawn, world.calm(), machine.clock()::nanos);
    }

    SimStorage storage() {
        return storage;
    }

    /** Whether the files are from a restore, so that their indexes mean nothing in this cluster. */
    boolean isRestored() {
        return restored;
    }

    /** These directory IDs have become durable. */
    void remember(String ids) {
        remembered = ids;
    }

    /** Whether the disk has the directory ID of this member. */
    boolean remembers(long member) {
        return ("," + remembered).contains("," + Long.toHexString(member) + "=");
    }

    /** A member has started on the files. */
    void started() {
        used = true;
    }

    boolean hasRun() {
        return used;
    }

    /** A member has begun to serve from the files. */
    void served() {
        forgot = false;
    }

    /** Whether the files are those with which the member has taken part in the cluster. */
    boolean hasServed() {
        return !forgot;
    }

    /** The member then bootstraps the cluster again if it can and no peer answers, or joins under its current ID. */
    boolean empty() {
        replace(machine.bootstrap().isInitialMember()
                && (world.mishaps() || world.scheduler().random().nextBoolean()));
        return true;
    }

    /** Restores a snapshot of this member with the flags that have bootstrapped the cluster. */
    boolean restore(@Nullable SimProcess source) {
        if (source == null
                || source == machine.process()
                || !machine.bootstrap().isInitialMember()) {
            return false;
        }
        // A process may outlast the power until it next uses its disk.
        if (source.member().disk().isCut()) {
            return false;
        }
        replace(true);
        offline(() -> storage.restore(source.store, restoredCluster()));
        restored = true;
        return true;
    }

    boolean damageLog() {
        if (!machine.serves()) {
            return false;
        }
        machine.crashFor(0);
        storage.disk().restart();
        offline(storage::damageLog);
        return true;
    }

    /** @param lasting whether later starts find the damage as well */
    boolean damageStore(boolean lasting) {
        if (!machine.serves()) {
            return false;
        }
        if (lasting) {
            storage.damageStores();
        }
        machine.failed(new DamagedStoreException("found by a read"));
        return true;
    }

    /** A copy of the volume as it is now. */
    SimStorage copy() {
        SimStorage copy = newStorage();
        offline(() -> copy.copy(storage));
        return copy;
    }

    void unmount() {
        unmounted = unmounted == null ? storage : unmounted;
        replace(true);
    }

    void mount() {
        if (unmounted != null) {
            mount(unmounted);
            unmounted = null;
        }
    }

    void mount(SimStorage volume) {
        machine.crashFor(0);
        storage = volume;
    }

    void mountLog(boolean mounted) {
        machine.crashFor(0);
        storage.mountLog(mounted);
    }

    /** Restores a snapshot of the store on this volume. */
    void restore(SimStorage backup) {
        replace(true);
        offline(() -> {
            try (MvccStore store = backup.openStore()) {
                storage.restore(store, restoredCluster());
            }
        });
    }

    /** Stops the machine for good, and tests the store that it has in place. */
    boolean inspect(Predicate<MvccStore> test) {
        machine.crash();
        storage.disk().restart();
        try (MvccStore store = storage.openStore()) {
            return test.test(store);
        } catch (IOException e) {
            throw new AssertionError("cannot open the store of " + machine, e);
        }
    }

    /** Stops the machine for good, and returns the result of {@link OldFiles#check}. */
    int checkOldFiles() {
        machine.crash();
        storage.disk().restart();
        try {
            return storage.oldFiles().check(machine);
        } catch (IOException e) {
            throw new AssertionError("cannot read the files of " + machine, e);
        }
    }

    private RestoredCluster restoredCluster() {
        return new RestoredCluster(machine.bootstrap().identity(), world.initialMembers());
    }

    /** Gives the machine an empty disk; see {@link SimBootstrap#reset}. */
    void replace(boolean withFirstId) {
        machine.crashFor(0);
        world.clusters().forgets(machine.id());
        world.clusters().forgets(machine.address());
        storage = newStorage();
        remembered = "";
        forgot = true;
        restored = false;
        used = false;
        machine.bootstrap().reset(withFirstId);
    }

    private interface DiskWork {
        void run() throws IOException, StartException;
    }

    private void offline(DiskWork work) {
        offline = true;
        try {
            work.run();
        } catch (IOException | StartException e) {
            throw new AssertionError("cannot work on the disk of " + machine, e);
        }
        offline = false;
    }
}
