// Puts and gets a key through jetcd ten times a second, and reports as longclient does.
// Usage: java -cp JETCD Calls.java URL...

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

public class Calls {
  static void report(String kind, long begunMs, Throwable error) {
    String text = error == null ? "" : error.toString().replaceAll("[^\\w .:]", " ");
    System.out.println(
        String.format(
            Locale.ROOT,
            "{\"kind\":\"%s\",\"begun_s\":%.3f,\"took_s\":%.3f,\"error\":\"%s\"}",
            kind,
            begunMs / 1e3,
            (System.currentTimeMillis() - begunMs) / 1e3,
            text));
  }

  static CompletableFuture<?> follow(String kind, CompletableFuture<?> call) {
    long begunMs = System.currentTimeMillis();
    return call.orTimeout(10, TimeUnit.SECONDS)
        .handle(
            (response, error) -> {
              report(kind, begunMs, error);
              return null;
            });
  }

  public static void main(String[] urls) throws Exception {
    KV kv = Client.builder().endpoints(urls).build().getKVClient();
    ByteSequence key = ByteSequence.from("jetcd", UTF_8);
    kv.get(key).get();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    while (System.in.available() == 0) {
      calls.add(follow("put", kv.put(key, ByteSequence.from("" + calls.size(), UTF_8))));
      calls.add(follow("get", kv.get(key)));
      Thread.sleep(100);
    }
    calls.forEach(CompletableFuture::join);
    report("idle", System.currentTimeMillis(), null);
    System.exit(0);
  }
}
