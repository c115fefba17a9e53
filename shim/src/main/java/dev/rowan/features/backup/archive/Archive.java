package dev.rowan.features.backup.archive;

import com.google.common.io.ByteSource;
import com.google.common.io.ByteStreams;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.rowan.features.backup.bucket.Bucket;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Pulse;
import dev.rowan.proto.rowanpb.Ready;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The objects that make up a backup in a bucket. Objects with names other than those below are
 * ignored. Thread-safe; all methods block.
 *
 * <pre>
 * alive                                           the writer's heartbeat
 * pulses/000042/…                                 heartbeats, if alive can't be overwritten
 * claims/000042                                   identifies the writer of generation 42
 * 000042-ID/snapshot                              a snapshot in etcd's format
 * 000042-ID/ready                                 written once the snapshot is complete
 * 000042-ID/00000001-1207-20261218T031000.000Z    segment 1, up to revision 1207 at this time
 * </pre>
 */
public final class Archive implements AutoCloseable {
  /**
   * The format version that this build writes, which is also the latest version that it can read.
   */
  public static final int VERSION = 1;

  private static final String CLAIMS = "claims/";
  static final String READY = "ready";
  private static final String HEARTBEAT = "alive";
  private static final String EXPIRED = "expired-";
  private static final int JSON_BYTES_MAX = 1 << 16;
  private static final int BUFFER_BYTES = 1 << 16;

  private final Bucket bucket;
  private final ArchiveKeys keys;
  private final String url;

  public Archive(Bucket bucket, ArchiveKeys keys, String url) {
    this.bucket = bucket;
    this.keys = keys;
    this.url = url;
  }

  public Bucket bucket() {
    return bucket;
  }

  public ArchiveKeys keys() {
    return keys;
  }

  /** Returns the generation numbers that writers have claimed, in ascending order. */
  public List<Long> claims() throws BucketException {
    return bucket.list(CLAIMS).stream()
        .filter(entry -> entry.name().matches("[0-9]{6,18}"))
        .map(entry -> Long.valueOf(entry.name()))
        .sorted()
        .toList();
  }

  /**
   * Reads the object that records which writer claimed a generation number. Returns null if it is
   * missing or damaged.
   */
  public @Nullable Claim claim(long number) throws BucketException {
    Claim.Builder claim = Claim.newBuilder();
    boolean whole =
        parse(text(claimName(number)), claim)
            && Generation.NAME.matcher(claim.getGeneration()).matches();
    return whole ? claim.build() : null;
  }

  /**
   * Reads a claim like {@link #claim}, but also returns null if the bucket fails to return the
   * object.
   */
  public @Nullable Claim claimIfReadable(long number) {
    try {
      return claim(number);
    } catch (BucketException e) {
      return null;
    }
  }

  /** Claims a generation number. Returns false if another writer has already claimed it. */
  public boolean put(Claim claim) throws IOException {
    long number = Generation.number(claim.getGeneration());
    bucket.putIfAbsent(claimName(number), json(claim));
    return claim.equals(claim(number));
  }

  /** Marks a generation as restorable. Its snapshot must already be stored. */
  public void put(String generation, Ready ready) throws IOException {
    put(generation + "/" + READY, json(ready));
  }

  /** Stores an object, and verifies it by reading it back. */
  public void put(String name, ByteSource content) throws IOException {
    try {
      bucket.put(name, content);
    } catch (BucketException e) {
      // If the bucket forbids overwriting, the upload may have failed because an earlier attempt
      // already stored the object.
      if (e.isTemporary() || !isStoredAlready(name, content)) {
        throw e;
      }
      return;
    }
    if (!isStored(name, content)) {
      throw new BucketException(
          url + " returned different content from what was written to " + name, null);
    }
  }

  private boolean isStoredAlready(String name, ByteSource content) {
    try {
      return isStored(name, content);
    } catch (IOException e) {
      return false; // Ignore this failure, because the upload's own error is more informative.
    }
  }

  private boolean isStored(String name, ByteSource content) throws IOException {
    try (InputStream stored = Download.open(bucket, name, content.size());
        InputStream own = content.openStream()) {
      return stored != null && equal(stored, own);
    }
  }

  /**
   * Records that the store's only changes up to the restore point's revision were lease
   * expirations.
   */
  public void markExpiredOnly(RestorePoint point) throws IOException {
    put(point.generation().name() + "/" + EXPIRED + point.revision(), ByteSource.empty());
  }

  boolean isExpiredOnly(RestorePoint point) throws BucketException {
    return bucket.list(point.generation().name() + "/").stream()
        .anyMatch(entry -> entry.name().equals(EXPIRED + point.revision()));
  }

  private static boolean equal(InputStream one, InputStream other) throws IOException {
    byte[] ones = new byte[BUFFER_BYTES];
    byte[] others = new byte[BUFFER_BYTES];
    while (true) {
      int read = one.readNBytes(ones, 0, BUFFER_BYTES);
      if (!Arrays.equals(ones, 0, read, others, 0, other.readNBytes(others, 0, BUFFER_BYTES))) {
        return false;
      }
      if (read < BUFFER_BYTES) {
        return true;
      }
    }
  }

  /** Returns the writer's latest heartbeat, or null if it is missing or damaged. */
  public @Nullable Pulse heartbeat() throws BucketException {
    var numbered = new NumberedHeartbeats(bucket);
    List<Long> claims = numbered.exist() ? claims() : List.of();
    String name = claims.isEmpty() ? null : numbered.newest(claims.getLast());
    Pulse.Builder heartbeat = Pulse.newBuilder();
    return parse(text(name == null ? HEARTBEAT : name), heartbeat) && heartbeat.getBeat() > 0
        ? heartbeat.build()
        : null;
  }

  /**
   * Reads the heartbeat like {@link #heartbeat}, but also returns null if the bucket fails to
   * return the object.
   */
  public @Nullable Pulse heartbeatIfReadable() {
    try {
      return heartbeat();
    } catch (BucketException e) {
      return null;
    }
  }

  public void put(Pulse heartbeat) throws IOException {
    bucket.put(HEARTBEAT, json(heartbeat));
  }

  /**
   * Stores a heartbeat under a new name. The previous heartbeat is retained too, because another
   * process may have just listed it and be about to fetch it.
   */
  public void putNumbered(Pulse heartbeat, long claim) throws IOException {
    bucket.put(NumberedHeartbeats.name(claim, heartbeat.getBeat()), json(heartbeat));
    try {
      bucket.delete(NumberedHeartbeats.name(claim, Math.max(0, heartbeat.getBeat() - 2)));
    } catch (BucketException e) {
      // The failure is ignored because the old heartbeat will be deleted later, when the writer's
      // claim on the generation number is deleted.
    }
  }

  public void deleteClaim(long number) throws BucketException {
    new NumberedHeartbeats(bucket).delete(number);
    bucket.delete(claimName(number));
  }

  private static String claimName(long number) {
    return CLAIMS + String.format(Locale.ROOT, "%06d", number);
  }

  /** Returns all generations, including unfinished ones, oldest first. */
  public List<Generation> generations() throws BucketException {
    List<Generation> generations = new ArrayList<>();
    for (Bucket.Entry entry : bucket.list("")) {
      String name = entry.name().replaceFirst("/$", "");
      if (entry.name().endsWith("/") && Generation.NAME.matcher(name).matches()) {
        generations.add(generation(name));
      }
    }
    generations.sort(
        Comparator.comparingLong((Generation each) -> each.number())
            .thenComparing(each -> each.name()));
    return generations;
  }

  /**
   * Reads a generation's {@code ready} object. A failure is recorded in the result rather than
   * thrown, so that it only affects that generation.
   */
  public Generation generation(String name) {
    String text;
    try {
      text = text(name + "/" + READY);
    } catch (BucketException e) {
      return new Generation(name, true, null, e);
    }
    Ready.Builder ready = Ready.newBuilder();
    boolean parsed = parse(text, ready);
    if (ready.getVersion() > VERSION) {
      String newer =
          ("generation %s in %s has format %s, written by a newer Rowan; this version "
                  + "supports formats up to %s")
              .formatted(name, url, ready.getVersion(), VERSION);
      return new Generation(name, true, null, new ArchiveException(newer));
    }
    boolean whole = parsed && ready.getVersion() > 0 && ready.hasHead();
    return new Generation(name, text != null, whole ? ready.build() : null, null);
  }

  /**
   * Returns a generation's restore points in order, even if there are gaps between them. The list
   * is empty if the writer stopped before finishing the snapshot.
   */
  public List<RestorePoint> points(Generation generation) throws BucketException {
    List<RestorePoint> points = new ArrayList<>();
    long snapshotBytes = 0;
    for (Bucket.Entry entry : bucket.list(generation.name() + "/")) {
      RestorePoint segment = RestorePoint.ofSegment(generation, entry);
      if (segment != null) {
        points.add(segment);
      } else if (entry.name().equals(RestorePoint.SNAPSHOT)) {
        snapshotBytes = entry.bytes();
      }
    }
    Ready ready = generation.ready();
    if (ready != null) {
      long revision = ready.getHead().getRevision();
      points.add(
          new RestorePoint(generation, 0, revision, generation.snapshotTime(), snapshotBytes));
    }
    points.sort(Comparator.comparingInt(RestorePoint::number));
    return points;
  }

  /**
   * Finds the latest restore point, which may be damaged. Returns null if no snapshot was ever
   * finished.
   *
   * @param generations the result of {@link #generations}
   */
  public @Nullable RestorePoint newest(List<Generation> generations) throws BucketException {
    RestorePoint newest = null;
    for (Generation generation : generations.reversed()) {
      // Search all generations of the last writer. A writer keeps appending to its old generation
      // until a new one is ready, and creating a new one may fail repeatedly.
      if (newest != null && generation.writer() != newest.generation().writer()) {
        break;
      }
      List<RestorePoint> points = points(generation);
      if (!points.isEmpty() && (newest == null || points.getLast().follows(newest))) {
        newest = points.getLast();
      }
    }
    return newest;
  }

  /**
   * Returns a warning if data may be missing from the archive, and otherwise an empty string. Data
   * may be missing if a newer generation is unfinished, or if the last archived object doesn't
   * exist.
   */
  public String missingDataWarning() throws BucketException {
    List<Long> claims = claims();
    List<Generation> generations = generations();
    long last = claims.isEmpty() ? 0 : claims.getLast();
    if (last > 0
        && generations.stream().noneMatch(each -> each.complete() && each.number() >= last)) {
      return "generation "
          + last
          + " was started later but contains no backup: it is unfinished or was deleted\n";
    }
    // Read the heartbeat first. It names the last archived object, which a later listing of the
    // bucket must then include.
    Pulse heartbeat = heartbeatIfReadable();
    String archived = heartbeat == null ? "" : heartbeat.getNewest();
    int slash = archived.indexOf('/') + 1;
    boolean present =
        slash == 0
            || bucket.list(archived.substring(0, slash)).stream()
                .anyMatch(entry -> entry.name().equals(archived.substring(slash)));
    return present ? "" : archived + " was archived but is now missing\n";
  }

  /**
   * Deletes a generation. Its claim and {@code ready} object are deleted first, so a partially
   * deleted generation has neither.
   */
  public void delete(Generation generation) throws BucketException {
    Claim claim = claimIfReadable(generation.number());
    if (claim == null || claim.getGeneration().equals(generation.name())) {
      deleteClaim(generation.number());
    }
    bucket.delete(generation.name() + "/" + READY);
    for (Bucket.Entry entry : bucket.list(generation.name() + "/")) {
      if (RestorePoint.ofSegment(generation, entry) != null
          || entry.name().matches(EXPIRED + "[0-9]+")) {
        bucket.delete(generation.name() + "/" + entry.name());
      }
    }
    bucket.delete(generation.name() + "/" + RestorePoint.SNAPSHOT);
  }

  /**
   * Returns a stream that compresses and encrypts an object.
   *
   * @param number the segment number, as in {@link RestorePoint}
   */
  public OutputStream encode(String generation, int number, OutputStream out) throws IOException {
    return new QuickGzip(keys.encrypt(associatedData(generation, number), out));
  }

  /**
   * Returns the associated data that binds an object's encryption to its position in the archive.
   */
  private static String associatedData(String generation, int number) {
    return generation + "/" + number;
  }

  /** Consumes the decoded content of an object. */
  interface Reader<T> {
    T read(InputStream content) throws IOException;
  }

  /** Downloads an object, and reads it as {@link #read(Point, InputStream, Reader)} does. */
  <T> T read(RestorePoint point, Reader<T> reader) throws IOException {
    return read(point, Download.open(bucket, point.name(), point.bytes()), reader);
  }

  /**
   * Decrypts and decompresses an object, and verifies its checksum.
   *
   * @param stored the stored bytes, or null if the object is missing; this method closes the stream
   * @throws ArchiveException if the object is missing or damaged
   * @throws BucketException if the download was interrupted
   */
  <T> T read(RestorePoint point, @Nullable InputStream stored, Reader<T> reader)
      throws IOException {
    if (stored == null) {
      throw new ArchiveException(point.name() + " is missing");
    }
    var download = new FailureTrackingStream(() -> stored);
    String associatedData = associatedData(point.generation().name(), point.number());
    String key = keyOf(point.generation());
    var decoded =
        new FailureTrackingStream(
            () -> new GZIPInputStream(keys.decrypt(key, associatedData, download), BUFFER_BYTES));
    try (stored;
        decoded) {
      T result = reader.read(decoded);
      ByteStreams.exhaust(decoded);
      return result;
    } catch (IOException e) {
      if (download.failed()) {
        throw new BucketException("downloading " + point.name() + " failed: " + e.getMessage(), e);
      }
      if (decoded.failed() || e instanceof InvalidProtocolBufferException) {
        throw new ArchiveException(point.name() + " is damaged: " + e.getMessage(), e);
      }
      throw e;
    }
  }

  private static String keyOf(Generation generation) {
    return Objects.requireNonNull(generation.ready()).getKey();
  }

  /**
   * Returns this archive with its key file reloaded, so that it uses the same keys as a restore
   * would.
   */
  public Archive withKeysOnDisk() throws IOException {
    return new Archive(bucket, keys.reload(), url);
  }

  /**
   * Returns whether the key file contains a generation's encryption key. The generation's snapshot
   * must be complete.
   */
  public boolean hasKey(Generation generation) {
    return keys.has(keyOf(generation));
  }

  /** Throws an exception if a generation's key is not in the key file. */
  public void checkKey(Generation generation) throws ArchiveException {
    if (!hasKey(generation)) {
      throw new ArchiveException(
          "generation %s is encrypted with the key %s: %s"
              .formatted(
                  generation.name(),
                  keyOf(generation),
                  keys.current().isEmpty()
                      ? "specify the key's file with --backup-key-file"
                      : "add that key to the file given in --backup-key-file"));
    }
  }

  private @Nullable String text(String name) throws BucketException {
    try (InputStream in = bucket.get(name)) {
      return in == null ? null : new String(in.readNBytes(JSON_BYTES_MAX), StandardCharsets.UTF_8);
    } catch (BucketException e) {
      throw e;
    } catch (IOException e) {
      throw new BucketException("downloading " + name + " failed: " + e.getMessage(), e);
    }
  }

  private static boolean parse(@Nullable String json, Message.Builder message) {
    if (json == null) {
      return false;
    }
    try {
      JsonFormat.parser().ignoringUnknownFields().merge(json, message);
      return true;
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
  }

  private static ByteSource json(Message message) throws IOException {
    String text = JsonFormat.printer().preservingProtoFieldNames().print(message) + "\n";
    return ByteSource.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void close() {
    bucket.close();
  }

  /** Returns the archive's URL. */
  @Override
  public String toString() {
    return url;
  }

  /**
   * Writes gzip at the fastest compression level. Values that are already encrypted or compressed
   * don't shrink, yet take the longest to compress. So whenever a sample barely shrinks, the next
   * few megabytes are stored uncompressed.
   */
  private static final class QuickGzip extends GZIPOutputStream {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final long SAMPLE_BYTES = 256L << 10;
    private static final long STORED_BYTES = 8L << 20;

    /**
     * The compressed size, as a percentage of the original, above which compression isn't worth the
     * time.
     */
    private static final int USELESS_PERCENT = 85;

    private boolean storing;
    private long readBefore;
    private long writtenBefore;

    QuickGzip(OutputStream out) throws IOException {
      super(out, BUFFER_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }

    @Override
    public synchronized void write(byte[] bytes, int from, int length) throws IOException {
      super.write(bytes, from, length);
      long read = def.getBytesRead() - readBefore;
      if (read >= (storing ? STORED_BYTES : SAMPLE_BYTES)) {
        long written = def.getBytesWritten() - writtenBefore;
        storing = !storing && written * 100 > read * USELESS_PERCENT;
        def.setLevel(storing ? Deflater.NO_COMPRESSION : Deflater.BEST_SPEED);
        readBefore += read;
        writtenBefore += written;
      }
    }
  }

  /**
   * A stream that records whether it has failed. Libraries wrap the stream's exceptions, so the
   * exception alone doesn't distinguish an interrupted download from a damaged object. Not
   * thread-safe.
   */
  private static final class FailureTrackingStream extends InputStream {
    private final Source source;

    private @Nullable InputStream in;

    private boolean failed;

    /** Opens the underlying stream on the first read. */
    interface Source {
      InputStream open() throws IOException;
    }

    FailureTrackingStream(Source source) {
      this.source = source;
    }

    boolean failed() {
      return failed;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return readNBytes(one, 0, 1) == 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      try {
        if (in == null) {
          in = source.open();
        }
        int read = in.readNBytes(buffer, offset, length);
        return read == 0 && length > 0 ? -1 : read;
      } catch (IOException | RuntimeException e) {
        failed = true;
        throw new IOException(
            Objects.requireNonNullElse(e.getMessage(), "unexpected end of data"), e);
      }
    }

    @Override
    public void close() throws IOException {
      if (in != null) {
        in.close();
      }
    }
  }
}
