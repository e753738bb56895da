using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Streams;
using Akka.Streams.Dsl;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests.Embedded;

/// <summary>Every kind of reader in an application whose PostgreSQL server goes away.</summary>
[Slow]
[Row("G55")]
public sealed class ReaderOutageTests : IAsyncLifetime, IDisposable
{
    private const string Topic = "orders";
    private const int Stored = 12;
    private const int All = Stored + 2;

    private readonly PostgresServer _primary = new();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-outage-");
    private readonly LoggedWarnings _log = new() { Level = LogLevel.Information };
    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _http = new() { Timeout = Timeout.InfiniteTimeSpan };
    private readonly ConcurrentDictionary<string, ConcurrentQueue<int>> _received = new();
    private readonly Dictionary<string, Task> _loops = [];
    private readonly TaskCompletionSource _isDown =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private PostgresServer? _standby;

    public Task InitializeAsync() => _primary.InitializeAsync();

    public async Task DisposeAsync()
    {
        await (_standby?.DisposeAsync() ?? Task.CompletedTask);
        await _primary.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    public void Dispose()
    {
        _stop.Dispose();
        _http.Dispose();
    }

    [PostgresTheory]
    [InlineData("database", false)]
    [InlineData("database", true)]
    [InlineData("shared-database", false)]
    [InlineData("shared-database", true)]
    public async Task Readers_get_every_message_once_and_in_order(string setting, bool failsOver)
    {
        var server = _primary;
        using var relay = new TcpRelay(() => new(server.Socket, (_, _) => Task.FromResult(true)));
        var database =
            $"{await _primary.CreateDatabaseAsync()};Host=127.0.0.1;Port={relay.Address.Port}";
        var options = setting == "database"
            ? new GossipOptions { Database = database, DataDirectory = _directory.FullName }
            : new GossipOptions { SharedDatabase = database, ApplicationName = "shop" };
        await WriteBacklogAsync(options);
        if (failsOver)
        {
            _standby = await _primary.CreateStandbyAsync();
            await _primary.ConfigureAsync("synchronous_standby_names", "*");
            await Cluster.UntilAsync(
                async () => await _primary.QueryAsync("SELECT sync_state FROM pg_stat_replication")
                    is "sync",
                () => "The standby is not synchronous.");
        }

        await using var app = await StartAsync(options);
        var node = app.Services.GetRequiredService<GossipNode>();
        var prices = await node.OpenLatestAsync<string>("prices");
        await prices.PutAsync("tea", "old");
        var watched = prices.WatchAsync("", _stop.Token).FirstAsync(IsNew).AsTask();
        _received["actor"] = [];
        await node.AttachAsync(Topic, "actor", () => new Reader(n => TakeAsync("actor", n)));
        StartReaders(app, "early");
        await UntilAsync(() => _received.Values.All(numbers => !numbers.IsEmpty));

        // The early readers are in the middle of the backlog, and the late ones have yet to open.
        await _primary.KillAsync();
        _isDown.SetResult();
        StartReaders(app, "late");
        await Assert.ThrowsAsync<GossipException>(() => prices.PutAsync("tea", "lost"));
        var watchedLate = prices.WatchAsync("", _stop.Token).FirstAsync(IsNew).AsTask();
        var unjoined = node.SubscribeAsync<string>("new", _stop.Token).FirstAsync().AsTask();
        await UntilAsync(() => node.Status().Problems.Any(p => p.Code == "store-unavailable"));
        await Task.Delay(TimeSpan.FromSeconds(3), TimeProvider.System);
        await (_standby?.PromoteAsync() ?? _primary.StartAsync());
        server = _standby ?? _primary;

        await RetryAsync(() => PublishAsync(node, Stored + 1));
        await RetryAsync(() => PublishAsync(node, All));
        await RetryAsync(() => prices.PutAsync("tea", "new"));
        await RetryAsync(() => node.PublishAsync("new", "first"));
        await UntilAsync(
            () => _received.All(reader => reader.Value.Contains(LastOf(reader.Key))));
        await UntilAsync(() => Task.WhenAll(watched, watchedLate, unjoined).IsCompleted);
        await Task.WhenAll(watched, watchedLate, unjoined);

        // A late finite reader can also get the messages from after the outage.
        Assert.All(_received.Values.Select(numbers => numbers.ToArray()), numbers =>
            Assert.Equal(Enumerable.Range(1, numbers.Length), numbers));
        await Cluster.UntilAsync(
            async () => (await node.SubscriptionsAsync(new(Topic)))
                .All(one => one.Lag == 0 || one.Name.Contains("http", StringComparison.Ordinal)),
            () => "Some acknowledgements are not stored.");
        await UntilAsync(() => _log.With("outage has ended").Length > 0);
        Assert.Empty(_log.With("cannot be used").Except(_log.With("storage outage")));
        Assert.False(app.Lifetime.ApplicationStopping.IsCancellationRequested);
        await app.StopAsync();
        await _stop.CancelAsync();

        static bool IsNew(LatestChange<string> change) => change.Current?.Value == "new";

        static int LastOf(string reader) =>
            reader.EndsWith("finite", StringComparison.Ordinal) ? Stored : All;
    }

    /// <summary>The backlog fills several pages. Ids make readers ask the store for copies.
    /// </summary>
    private static Task<PublishReceipt> PublishAsync(GossipNode node, int number) =>
        node.PublishAsync(Topic, $"{number}".PadRight(200_000), new() { MessageId = $"{number}" });

    private static Task RetryAsync(Func<Task> write) => Cluster.UntilAsync(
        async () => await Record.ExceptionAsync(write) is null, () => "A write still fails.");

    /// <summary>The next node has none of these messages in its cache.</summary>
    private async Task WriteBacklogAsync(GossipOptions options)
    {
        await using var app = await StartAsync(options);
        for (var number = 1; number <= Stored; number++)
        {
            await PublishAsync(app.Services.GetRequiredService<GossipNode>(), number);
        }

        await app.StopAsync();
    }

    private async Task<WebApplication> StartAsync(GossipOptions options)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<ILoggerFactory>(_log)
            .AddGossip(options with { Listen = "127.0.0.1:0" });
        var app = builder.Build();
        app.MapGossip();
        await app.StartAsync();
        return app;
    }

    private void StartReaders(WebApplication app, string time)
    {
        var node = app.Services.GetRequiredService<GossipNode>();
        var subscriber = app.Services.GetRequiredService<IGossipSubscriber>();
        var (topic, stop) = (new TopicName(Topic), _stop.Token);
        Start("plain", name => SubscribeAsync(name, new()));
        Start("finite", name => SubscribeAsync(name, new() { StopAtEnd = true }));
        Start("time", name => SubscribeAsync(
            name, new() { Start = StartAt.Time(DateTimeOffset.UnixEpoch) }));
        Start("named", name => SubscribeAsync(name, new() { Name = name }));
        Start("entries", async name =>
        {
            var subscription = await node.SubscribeAsync(topic, name, stop);
            await foreach (var entry in subscription.ReadAsync(stop))
            {
                await TakeAsync(
                    name, System.Text.Encoding.UTF8.GetString(entry.Payloads[0].Data.Span));
                await subscription.AcknowledgeAsync(entry.Position, stop);
            }
        });
        Start("source", name => GossipSource.Committable<string>(subscriber, Topic, name)
            .SelectAsync(1, async message =>
            {
                await TakeAsync(name, message.Value);
                return message;
            })
            .RunWith(GossipSink.Acknowledge<string>(), node.System.Materializer()));
        Start("feed", name => TopicFeed.Attach<string>(
            node.System, subscriber, Topic,
            node.System.ActorOf(dsl => dsl.ReceiveAsync<Message<string>>(async (message, context) =>
            {
                var feed = context.Sender;
                await TakeAsync(name, message.Value);
                feed.Tell(TopicFeed.Ack.Instance);
            })),
            new() { Name = name }).WatchAsync(stop));
        Start("http", name => StreamAsync(name, ""));
        Start("http-cursor", name => StreamAsync(name, "?cursor="));
        Start("http-named", name => StreamAsync(name, $"?name={name}"));

        void Start(string kind, Func<string, Task> read)
        {
            var name = $"{time}-{kind}";
            _received[name] = [];
            _loops[name] = read(name);
        }

        async Task SubscribeAsync(string name, SubscribeOptions options)
        {
            await foreach (var message in subscriber.SubscribeAsync<string>(Topic, options, stop))
            {
                await TakeAsync(name, message.Value);
                await (options.Name is null ? Task.CompletedTask : message.AcknowledgeAsync(stop));
            }
        }

        async Task StreamAsync(string name, string query)
        {
            var address = new Uri($"{app.Urls.Single()}/gossip/topics/{Topic}/stream{query}");
            using var lines = new StreamReader(await _http.GetStreamAsync(address, stop));
            while (await lines.ReadLineAsync(stop) is { } line)
            {
                if (line.StartsWith("data: ", StringComparison.Ordinal)
                    && JsonElement.Parse(line[6..]).TryGetProperty("data", out var text))
                {
                    await TakeAsync(name, text.GetString()!);
                }
            }
        }
    }

    /// <summary>Holds each reader at its first message until the server is down.</summary>
    private Task TakeAsync(string reader, string text)
    {
        _received.GetOrAdd(reader, _ => []).Enqueue(int.Parse(text, CultureInfo.InvariantCulture));
        return _isDown.Task;
    }

    private Task UntilAsync(Func<bool> condition) => Cluster.UntilAsync(
        async () =>
        {
            await Task.WhenAll(_loops.Values.Where(loop => loop.IsFaulted));
            return condition();
        },
        () => string.Join("; ", _received.Select(r => $"{r.Key}: {string.Join(' ', r.Value)}")));

    private sealed class Reader : TopicActor<string>
    {
        private readonly Func<string, Task> _take;

        public Reader(Func<string, Task> take)
        {
            _take = take;
            Stateless();
        }

        protected override Task OnMessageAsync(string message, CancellationToken stop) =>
            _take(message);
    }
}
