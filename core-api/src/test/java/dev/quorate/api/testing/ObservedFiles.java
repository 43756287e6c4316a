/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.testing;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;

/**
 * The default file system, with an observer that is called before each change. It does not see the writes of native
 * code and of {@link java.io.RandomAccessFile}, by which the engines write their files, but it sees the syncs of the
 * engine bbolt between them. A write with {@code DSYNC} counts as a write and a sync.
 */
public final class ObservedFiles extends FileSystemProvider {
    private static final FileSystem REAL = FileSystems.getDefault();
    private static final FileSystemProvider DISK = REAL.provider();

    private final Observer observer;
    private final boolean hasLinks;
    private final FileSystem files = new Paths();

    /** Called before an operation, which fails if the observer throws. */
    public interface Observer {
        /**
         * Called with the name of the operation.
         *
         * @param operation open, write, sync, truncate, mkdir, delete, link, copy or move
         * @param paths paths of the default file system; source and target for a copy or a move
         */
        void before(String operation, List<Path> paths) throws IOException;
    }

    private ObservedFiles(Observer observer, boolean hasLinks) {
        this.observer = observer;
        this.hasLinks = hasLinks;
    }

    /** Returns a path whose changes are observed, like those of all paths that are derived from it. */
    public static Path of(Path path, Observer observer) {
        return new ObservedFiles(observer, false).wrap(path);
    }

    /** Like {@link #of}, but the file system can create hard links. */
    public static Path withLinks(Path path, Observer observer) {
        return new ObservedFiles(observer, true).wrap(path);
    }

    /** Returns a path that is not observed, and on which a member starts quickly, see {@link ObservedChannel}. */
    public static Path quick(Path path) {
        return of(path, (operation, paths) -> {});
    }

    private Path wrap(Path real) {
        return (Path) Proxy.newProxyInstance(
                ObservedFiles.class.getClassLoader(), new Class<?>[] {Path.class}, new Calls(this, real));
    }

    private static Path real(Path path) {
        return Proxy.isProxyClass(path.getClass()) ? ((Calls) Proxy.getInvocationHandler(path)).real : path;
    }

    /** Forwards the methods of a path. */
    private record Calls(ObservedFiles owner, Path real) implements InvocationHandler {
        @Override
        public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            if (method.getName().equals("getFileSystem")) {
                return owner.files;
            }
            for (int i = 0; arguments != null && i < arguments.length; i++) {
                arguments[i] = arguments[i] instanceof Path path ? ObservedFiles.real(path) : arguments[i];
            }
            try {
                Object result = method.invoke(real, arguments);
                return result instanceof Path path ? owner.wrap(path) : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }
    }

    private Path changed(String operation, Path path) throws IOException {
        observer.before(operation, List.of(real(path)));
        return real(path);
    }

    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        if (options.contains(StandardOpenOption.WRITE)) {
            changed("open", path);
        }
        return new ObservedChannel(
                DISK.newFileChannel(real(path), options, attributes),
                options.contains(StandardOpenOption.DSYNC),
                operation -> changed(operation, path));
    }

    @Override
    public AsynchronousFileChannel newAsynchronousFileChannel(
            Path path, Set<? extends OpenOption> options, ExecutorService executor, FileAttribute<?>... attributes)
            throws IOException {
        return new ObservedSyncChannel(
                DISK.newAsynchronousFileChannel(real(path), options, executor, attributes),
                operation -> changed(operation, path));
    }

    @Override
    public SeekableByteChannel newByteChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        return newFileChannel(path, options, attributes);
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
        DISK.createDirectory(changed("mkdir", path), attributes);
    }

    @Override
    public void delete(Path path) throws IOException {
        DISK.delete(changed("delete", path));
    }

    @Override
    public void createLink(Path link, Path existing) throws IOException {
        if (!hasLinks) {
            throw new UnsupportedOperationException();
        }
        DISK.createLink(changed("link", link), real(existing));
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) throws IOException {
        observer.before("copy", List.of(real(source), real(target)));
        DISK.copy(real(source), real(target), options);
    }

    @Override
    public void move(Path source, Path target, CopyOption... options) throws IOException {
        observer.before("move", List.of(real(source), real(target)));
        DISK.move(real(source), real(target), options);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path folder, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        List<Path> entries = new ArrayList<>();
        try (DirectoryStream<Path> found = DISK.newDirectoryStream(real(folder), entry -> filter.accept(wrap(entry)))) {
            found.forEach(entry -> entries.add(wrap(entry)));
        }
        return new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                return entries.iterator();
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public boolean isSameFile(Path one, Path other) throws IOException {
        return DISK.isSameFile(real(one), real(other));
    }

    @Override
    public boolean isHidden(Path path) throws IOException {
        return DISK.isHidden(real(path));
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
        return DISK.getFileStore(real(path));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        DISK.checkAccess(real(path), modes);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(Path path, Class<V> type, LinkOption... options) {
        return DISK.getFileAttributeView(real(path), type, options);
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        return DISK.readAttributes(real(path), type, options);
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) throws IOException {
        return DISK.readAttributes(real(path), names, options);
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options) throws IOException {
        DISK.setAttribute(real(path), name, value, options);
    }

    @Override
    public String getScheme() {
        return "observed";
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        return files;
    }

    @Override
    public Path getPath(URI uri) {
        return wrap(DISK.getPath(uri));
    }

    private final class Paths extends FileSystem {
        @Override
        public FileSystemProvider provider() {
            return ObservedFiles.this;
        }

        @Override
        public void close() {}

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public boolean isReadOnly() {
            return false;
        }

        @Override
        public String getSeparator() {
            return File.separator;
        }

        @Override
        public Iterable<Path> getRootDirectories() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Iterable<FileStore> getFileStores() {
            return REAL.getFileStores();
        }

        @Override
        public Set<String> supportedFileAttributeViews() {
            return REAL.supportedFileAttributeViews();
        }

        @Override
        public Path getPath(String first, String... more) {
            return wrap(REAL.getPath(first, more));
        }

        @Override
        public PathMatcher getPathMatcher(String pattern) {
            return path -> REAL.getPathMatcher(pattern).matches(real(path));
        }

        @Override
        public UserPrincipalLookupService getUserPrincipalLookupService() {
            return REAL.getUserPrincipalLookupService();
        }

        @Override
        public WatchService newWatchService() {
            throw new UnsupportedOperationException();
        }
    }
}
