/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench.application;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.apache.curator.RetryPolicy;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.AtomicValue;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.retry.BoundedExponentialBackoffRetry;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.server.embedded.ZooKeeperServerEmbedded;

/** An instance that uses ZooKeeper through Curator. */
final class CuratorInstance implements Instance, Sharing {
    /** The random pause after a lost increment, which grows from 10 to 500 ms. Curator allows at most 29 retries. */
    private static final RetryPolicy AFTER_CONFLICT = new BoundedExponentialBackoffRetry(10, 500, 29);

    private final CuratorFramework client;
    private final Map<String, DistributedAtomicLong> counters = new ConcurrentHashMap<>();
    private final Map<String, InterProcessMutex> mutexes = new ConcurrentHashMap<>();

    CuratorInstance(int port) throws InterruptedException {
        client = CuratorFrameworkFactory.builder()
                .connectString("127.0.0.1:" + port)
                .ensembleTracker(false) // the connection stays with its member
                .retryPolicy(new ExponentialBackoffRetry(1000, 3))
                .build();
        client.start();
        client.blockUntilConnected();
    }

    /**
     * Starts the member with the number 1, 2 or 3, with the settings of ZooKeeper's {@code zoo_sample.cfg}. The three
     * members use nine ports, of which the first three are for clients.
     */
    static void serve(Path folder, int member, int firstPort) throws Exception {
        Path data = Files.createDirectories(folder.resolve("data"));
        Files.writeString(data.resolve("myid"), Integer.toString(member));
        Properties settings = new Properties();
        settings.putAll(Map.of("tickTime", "2000", "initLimit", "10", "syncLimit", "5", "admin.enableServer", "false"));
        settings.put("dataDir", data.toString());
        settings.put("dataLogDir", folder.resolve("log").toString());
        settings.put("clientPortAddress", "127.0.0.1");
        settings.put("clientPort", Integer.toString(firstPort + member - 1));
        for (int id = 1; id <= 3; id++) {
            settings.put("server." + id, "127.0.0.1:" + (firstPort + 2 + id) + ":" + (firstPort + 5 + id));
        }
        ZooKeeperServerEmbedded.builder()
                .baseDir(folder)
                .configuration(settings)
                .build()
                .start();
    }

    @Override
    public void create(String key, byte[] value) throws Exception {
        client.create().forPath(key, value);
    }

    @Override
    public void put(String key, byte[] value) throws Exception {
        client.setData().forPath(key, value);
    }

    @Override
    public long increment(String key) throws Exception {
        DistributedAtomicLong counter =
                counters.computeIfAbsent(key, path -> new DistributedAtomicLong(client, path, AFTER_CONFLICT));
        AtomicValue<Long> result;
        do {
            result = counter.increment();
        } while (!result.succeeded());
        return result.postValue();
    }

    @Override
    public Callable<AutoCloseable> lock(String name) {
        InterProcessMutex mutex = mutexes.computeIfAbsent(name, path -> new InterProcessMutex(client, path));
        return () -> {
            mutex.acquire();
            return mutex::release;
        };
    }

    @Override
    public void subscribe(String key, Consumer<byte[]> callback) throws InterruptedException {
        CountDownLatch ready = new CountDownLatch(1);
        CuratorCache cache = CuratorCache.build(client, key, CuratorCache.Options.SINGLE_NODE_CACHE);
        cache.listenable()
                .addListener(CuratorCacheListener.builder()
                        .forChanges((before, now) -> callback.accept(now.getData()))
                        .forInitialized(ready::countDown)
                        .build());
        cache.start();
        ready.await();
    }

    @Override
    public Callable<AutoCloseable> permit(String name, int limit) {
        return new InterProcessSemaphoreV2(client, name, limit)::acquire;
    }

    @Override
    public Callable<AutoCloseable> readWriteLock(String name, boolean writes) {
        InterProcessReadWriteLock both = new InterProcessReadWriteLock(client, name);
        InterProcessMutex side = writes ? both.writeLock() : both.readLock();
        return () -> {
            side.acquire();
            return side::release;
        };
    }
}
