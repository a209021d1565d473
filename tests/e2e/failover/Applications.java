// Uses jetcd's watch, lease, put and get, and reports as tests/compat/cmd/applications does.
// Usage: java -cp JETCD Applications.java LOGIN ROUTE...
// LOGIN is NAME:PASSWORD or empty. A route is URLs, separated by commas.

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;

public class Applications {
  static final List<CompletableFuture<?>> programs = new ArrayList<>();
  static volatile boolean haveCallsBegun;

  final String route;
  final Client client;
  final long lease;

  Applications(String login, String route) throws Exception {
    this.route = route;
    ClientBuilder builder = Client.builder().endpoints(route.split(","));
    String[] user = login.split(":");
    if (user.length == 2) builder.user(bytes(user[0])).password(bytes(user[1]));
    client = builder.build();
    lease = client.getLeaseClient().grant(3600).get().getID();
    client.getKVClient().get(bytes("jetcd")).get();
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  void emit(String kind, String program, Throwable error) {
    while (error != null && error.getCause() != null) error = error.getCause();
    System.out.println(
        String.format(
            Locale.ROOT,
            "{\"kind\":\"%s\",\"value\":\"jetcd %s\",\"begun_s\":%.3f,\"took_s\":0,"
                + "\"member\":\"%s\",\"error\":\"%s\"}",
            kind,
            program,
            System.currentTimeMillis() / 1e3,
            route,
            error == null ? "" : ("" + error.getMessage()).replaceAll("[^\\w .,:]", " ")));
  }

  void follow(String program, CompletableFuture<?> result) {
    emit("begin", program, null);
    programs.add(result.whenComplete((response, error) -> emit("end", program, error)));
  }

  // The watch succeeds with the first new event. The result completes when the watch is open.
  CompletableFuture<?> watch(String program) {
    CompletableFuture<?> open = new CompletableFuture<>();
    CompletableFuture<?> result = new CompletableFuture<>();
    follow(program, result);
    client
        .getWatchClient()
        .watch(
            bytes("watched"),
            WatchOption.builder().withCreateNotify(true).build(),
            response -> {
              if (response.isCreatedNotify()) {
                open.complete(null);
              } else if (response.getEvents().isEmpty()) {
                emit("remark", program, new Exception("a response without events"));
              } else if (haveCallsBegun) {
                result.complete(null);
              }
            },
            error -> {
              if (!result.isDone()) emit("remark", program, error);
            },
            () -> result.completeExceptionally(new Exception("the channel is closed")));
    return open;
  }

  // It succeeds with the first renewal after the calls have begun.
  CompletableFuture<?> keepAlive(String program) throws Exception {
    CompletableFuture<?> open = new CompletableFuture<>();
    CompletableFuture<?> result = new CompletableFuture<>();
    follow(program, result);
    client
        .getLeaseClient()
        .keepAlive(
            client.getLeaseClient().grant(24).get().getID(),
            Observers.<LeaseKeepAliveResponse>builder()
                .onNext(response -> (haveCallsBegun ? result : open).complete(null))
                .onError(result::completeExceptionally)
                .onCompleted(() -> result.completeExceptionally(new Exception("it has ended")))
                .build());
    return open;
  }

  void call() {
    for (String url : route.split(",")) {
      follow("put", client.getKVClient().put(bytes(url), bytes("")));
      follow("get", client.getKVClient().get(bytes(url)));
      follow("keepAliveOnce", client.getLeaseClient().keepAliveOnce(lease));
      watch("watch");
    }
  }

  public static void main(String[] words) throws Exception {
    List<Applications> routes = new ArrayList<>();
    for (int i = 1; i < words.length; i++) routes.add(new Applications(words[0], words[i]));
    Scanner input = new Scanner(System.in);
    routes.get(0).emit("connected", "", null);
    input.nextLine();
    for (Applications route : routes) {
      for (String url : route.route.split(",")) route.watch("watch, open").get();
      route.keepAlive("keepAlive, open").get();
    }
    routes.get(0).emit("open", "", null);
    input.nextLine();
    haveCallsBegun = true;
    routes.forEach(Applications::call);
    CompletableFuture.allOf(programs.toArray(CompletableFuture[]::new))
        .whenComplete((response, error) -> routes.get(0).emit("idle", "", null));
    while (input.hasNextLine()) input.nextLine();
    System.exit(0);
  }
}
