import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.zookeeper.ZooKeeper;

/** ZooKeeper's load generator, on the asynchronous API. systems/generator.ts describes its commands. */
public final class ZooKeeperGenerator {
  private static final BufferedReader STDIN = new BufferedReader(new InputStreamReader(System.in));
  private static final Map<String, List<ZooKeeper>> SESSIONS = new HashMap<>();

  private final Map<String, String> fields = new HashMap<>();
  private volatile boolean hasBegun;
  private volatile boolean isOver;

  public static void main(String[] arguments) throws Exception {
    for (String line; (line = STDIN.readLine()) != null; ) new ZooKeeperGenerator().obey(line);
  }

  private void obey(String line) throws Exception {
    for (String field : line.split("&")) {
      String[] parts = field.split("=");
      fields.put(parts[0], URLDecoder.decode(parts[1], UTF_8));
    }
    switch (fields.get("command")) {
      case "fill" -> fill();
      case "probe" -> probe();
      default -> window();
    }
  }

  private int number(String name) {
    return Integer.parseInt(fields.get(name));
  }

  /** Each value size has its own paths. */
  private String[] paths() {
    String prefix = "/" + (10_000_000 + number("valueBytes"));
    return IntStream.range(0, number("keys"))
        .mapToObj(index -> prefix + (10_000_000 + index))
        .toArray(String[]::new);
  }

  private byte[] value() {
    byte[] value = new byte[number("valueBytes")];
    ThreadLocalRandom.current().nextBytes(value);
    return value;
  }

  private static ZooKeeper connect(String endpoints) throws Exception {
    CountDownLatch connected = new CountDownLatch(1);
    ZooKeeper session = new ZooKeeper(endpoints, 30_000, event -> connected.countDown());
    connected.await();
    return session;
  }

  private ZooKeeper leaderSession(int index) throws Exception {
    List<ZooKeeper> sessions = SESSIONS.computeIfAbsent(fields.get("leader"), leader -> new ArrayList<>());
    // A session expires when an overloaded server does not hear from it in time.
    if (index == 0) sessions.removeIf(session -> !session.getState().isAlive());
    while (sessions.size() <= index) sessions.add(connect(fields.get("leader")));
    return sessions.get(index);
  }

  /** Idle sessions ping, which would cost later windows time. Each takes 100 ms to close, so all close at once. */
  private void closeSpareSessions() throws Exception {
    List<ZooKeeper> sessions = SESSIONS.get(fields.get("leader"));
    List<Callable<Boolean>> closings = new ArrayList<>();
    while (sessions.size() > number("connections")) {
      ZooKeeper spare = sessions.remove(sessions.size() - 1);
      closings.add(() -> spare.close(0));
    }
    ExecutorService threads = Executors.newCachedThreadPool();
    // Of a thousand sessions, one may never finish closing.
    threads.invokeAll(closings, 10, TimeUnit.SECONDS);
    threads.shutdown();
  }

  private void fill() throws Exception {
    CountDownLatch open = new CountDownLatch(number("keys"));
    for (String path : paths())
      leaderSession(0)
          .create(path, value(), OPEN_ACL_UNSAFE, PERSISTENT, (code, at, context, name) -> open.countDown(), null);
    open.await();
    System.out.println(number("keys"));
  }

  /** Keeps one request in flight. Its callbacks run on the event thread of its session. */
  private final class Lane {
    final LongStream.Builder nanos = LongStream.builder();
    final CountDownLatch ended = new CountDownLatch(1);
    final boolean isPut = fields.get("op").equals("put");
    final byte[] value = value();
    final ZooKeeper session;
    final String[] paths;
    long sentNanos;
    int ops;
    int errors;

    Lane(ZooKeeper session, String[] paths) {
      this.session = session;
      this.paths = paths;
    }

    void send() {
      String path = paths[ThreadLocalRandom.current().nextInt(paths.length)];
      sentNanos = System.nanoTime();
      if (isPut) {
        session.setData(path, value, -1, (code, at, context, stat) -> onAnswer(code == 0), null);
        return;
      }
      // A session's requests run in order, so the read need not wait for the answer to the sync.
      session.sync(path, (code, at, context) -> {}, null);
      session.getData(
          path, false, (code, at, context, data, stat) -> onAnswer(code == 0 && data.length == value.length), null);
    }

    void onAnswer(boolean isGood) {
      if (hasBegun && isGood) nanos.add(System.nanoTime() - sentNanos);
      if (hasBegun && !isGood) errors++;
      if (isOver) {
        ended.countDown();
        return;
      }
      if (hasBegun && isGood) ops++;
      send();
    }
  }

  private void window() throws Exception {
    String[] paths = paths();
    List<Lane> lanes = new ArrayList<>();
    for (int index = 0; index < number("outstanding"); index++)
      lanes.add(new Lane(leaderSession(index % number("connections")), paths));
    closeSpareSessions();
    lanes.forEach(Lane::send);
    Thread.sleep(number("warmUpMs"));
    System.out.println("START");
    long startNanos = System.nanoTime();
    hasBegun = true;
    Thread.sleep(number("windowMs"));
    isOver = true;
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    System.out.println("END");
    for (Lane lane : lanes) lane.ended.await();
    long[] nanos = lanes.stream().flatMapToLong(lane -> lane.nanos.build()).sorted().toArray();
    IntToDoubleFunction ms =
        permille -> nanos.length == 0 ? 0 : nanos[(int) (((long) nanos.length * permille - 1) / 1000)] / 1e6;
    System.out.printf(
        Locale.ROOT,
        "{\"secs\":%f,\"ops\":%d,\"errors\":%d,\"p50\":%f,\"p99\":%f,\"p999\":%f,\"max\":%f}%n",
        seconds, lanes.stream().mapToInt(lane -> lane.ops).sum(),
        lanes.stream().mapToInt(lane -> lane.errors).sum(),
        ms.applyAsDouble(500), ms.applyAsDouble(990), ms.applyAsDouble(999), ms.applyAsDouble(1000));
  }

  private void probe() throws Exception {
    try (ZooKeeper session = connect(fields.get("endpoints"))) {
      session.setData("/", new byte[0], -1);
      System.out.println("START");
      CountDownLatch served = new CountDownLatch(1);
      while (!served.await(5, TimeUnit.MILLISECONDS)) {
        boolean isAfterMark = STDIN.ready();
        session.setData("/", new byte[0], -1, (code, at, context, stat) -> {
          if (code == 0 && isAfterMark) served.countDown();
        }, null);
      }
      System.out.println("END");
      STDIN.readLine();
    }
  }
}
