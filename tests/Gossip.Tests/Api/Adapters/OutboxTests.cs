using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Reflection;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Gossip.Actors;
using Gossip.Actors.Api.Adapters;
using Gossip.Actors.Api.Adapters.Outbox;
using Gossip.Actors.Hosting;
using Gossip.Actors.PublishSubscribe;
using Gossip.Actors.Storage;
using Gossip.Samples.Manual;
using Gossip.Tests.Diagnosis;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Adapters;

/// <summary>Runs an application whose events are in a SQLite journal of its own.</summary>
[Row("G21")]
[Slow]
public sealed class OutboxTests : IDisposable
{
    internal const string Query = "akka.persistence.query.journal.sql";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    private string Connection => $"Data Source={_directory.FullName}/shop.db;Pooling=false";

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Every_tagged_event_is_published_once_through_failures_and_restarts()
    {
        var seen = new ConcurrentQueue<object>();
        var isBroken = false;
        object? MessageOf(EventEnvelope envelope)
        {
            seen.Enqueue(envelope.Event);
            return envelope.Event is "a3" && Volatile.Read(ref isBroken)
                ? throw new InvalidOperationException("a3 cannot be mapped")
                : envelope.Event is "hidden" ? null : envelope.Event;
        }

        using (var host = await StartAsync(MessageOf))
        {
            await StoreAsync(host, "a", "a1", "untagged", "hidden");
            await ReadAsync(host, 1);

            // The outbox fails between two events that share their offset.
            Volatile.Write(ref isBroken, true);
            await StoreAsync(host, "b", "a2+a3");
            await ExpectHealthAsync(host, HealthStatus.Degraded, "publish: a3 cannot be mapped");
            await host.StopAsync();
        }

        Volatile.Write(ref isBroken, false);
        seen.Clear();
        using (var host = await StartAsync(MessageOf))
        {
            await StoreAsync(host, "b", "a4");
            var messages = await ReadAsync(host, 4);

            Assert.Equal(["a1", "a2", "a3", "a4"], messages.Select(message => message.Value));
            Assert.Equal(
                ["a 1", "b 1", "b 1", "b 2"],
                messages.Select(m => $"{m.Headers["persistence-id"]} {m.Headers["sequence-nr"]}"));
            Assert.DoesNotContain("a1", seen);
            await ExpectHealthAsync(host, HealthStatus.Healthy, "");
            await host.StopAsync();
        }
    }

    [Fact]
    [Row("G45")]
    public async Task A_node_is_not_idle_while_its_outbox_has_an_event()
    {
        var mapped = new ConcurrentDictionary<object, object>();
        using var host = await StartAsync(one => mapped[one.Event] = one.Event);
        var node = await host.Services.GetRequiredService<HostedGossip>().NodeAsync(default);
        foreach (var stored in new[] { "a1", "a2", "a3" })
        {
            await StoreAsync(host, stored, stored);
            await node.WaitUntilIdleAsync(Deadline);
            Assert.True(mapped.ContainsKey(stored));
        }

        await host.StopAsync();
    }

    [Fact]
    public async Task A_singleton_retries_and_continues_on_the_next_instance_when_its_own_leaves()
    {
        var attempts = 0;
        var outbox = Options(envelope => Interlocked.Increment(ref attempts) == 1
            ? throw new InvalidOperationException("The first attempt fails.")
            : envelope.Event);
        using var first = await StartMemberAsync("first", outbox, seed: null);
        await StoreAsync(first, "a", "a1");
        await ReadAsync(first, 1);

        using var second = await StartMemberAsync("second", outbox, seed: first);
        await StoreAsync(second, "a", "a2");
        Assert.Equal(["a1", "a2"], (await ReadAsync(first, 2)).Select(message => message.Value));

        await first.StopAsync();
        await StoreAsync(second, "a", "a3");

        // The first instance may have left before it stored the progress of its last batch.
        var published = await ReadAsync(second, 1);
        published = published[0].Value == "a2" ? (await ReadAsync(second, 2))[1..] : published;
        Assert.Equal("a3", published[0].Value);
        await second.StopAsync();
    }

    [Fact]
    [Quick]
    public async Task An_outbox_runs_in_the_own_system_of_AddGossip()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(new GossipOptions { Listen = null, AllowInMemory = true })
            .WithParts(_ => new() { Akka = Hocon("SQLite.MS", Connection) })
            .WithOutbox(Options(envelope => envelope.Event is "a2"
                ? throw new InvalidOperationException("a2 cannot be mapped")
                : envelope.Event));
        using var host = builder.Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<GossipNode>().System;

        await StoreAsync(system, "a", "a1");
        Assert.Equal("a1", (await ReadAsync(host, 1))[0].Value);

        await StoreAsync(system, "a", "a2");
        await ExpectHealthAsync(host, HealthStatus.Degraded, "a2 cannot be mapped");
        await host.StopAsync();
    }

    [Fact]
    public async Task No_late_events_are_looked_for_in_a_SQLite_journal()
    {
        var searches = new ConcurrentQueue<string>();
        var outbox = Options(envelope => envelope.Event) with
        {
            ReadJournal = system =>
                new WatchedJournal(system.ReadJournalFor<IEventsByTagQuery>(Query), searches),
            Time = new NeverIdleClock(),
        };
        using var host = await StartHostAsync("node", akka => akka.WithOutbox(outbox));

        await StoreAsync(host, "a", "untagged", "a1");

        await ReadAsync(host, 1);
        Assert.Empty(searches);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_repeated_batch_adds_only_the_events_that_differ()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var outbox = new OutboxPublisher(node, Options(envelope => envelope.Event));

        await outbox.PublishAsync(
            [At(1, "same"), At(2, "old format"), At(3, "again")], false, default);
        await outbox.PublishAsync(
            [At(1, "same"), At(2, "new format"), At(3, "again", timestamp: 2)], false, default);

        Assert.Equal(
            ["same", "old format", "again", "new format", "again"],
            await Cluster.ReadAllAsync(node));

        var next = await cluster.StartAsync("b", null, node);
        await Cluster.ConvergeAsync(5, node, next);
        await new OutboxPublisher(next, Options(envelope => envelope.Event))
            .PublishAsync([At(1, "same"), At(2, "newest format")], false, default);
        Assert.Equal(["newest format"], (await Cluster.ReadAllAsync(next)).Skip(5));
    }

    [Theory]
    [Row("G57")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_batch_waits_briefly_for_a_connected_peer_unless_acks_are_set(bool isLocal)
    {
        await using var cluster = new Cluster();
        await using var disk = await StallingStore.OpenAsync(cluster.DirectoryOf("disk"));
        var node = await cluster.StartAsync("a", null);
        var peer = await cluster.StartAsync("b", null, disk, node);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.HasCountedPeer("news")), () => "There is no peer.");
        var options = Options(e => e.Event) with { Acks = isLocal ? Acks.Local : null };
        var publisher = new AcksRecorder(node);

        await new OutboxPublisher(publisher, options).PublishAsync([At(1, "one")], false, default);

        disk.Release();
        await cluster.StopAsync(peer);
        Assert.Equal([isLocal ? Acks.Local : Acks.Peers(1)], publisher.Asked);
        Assert.Equal(["one"], await Cluster.ReadAllAsync(node));
    }

    [Fact]
    public async Task The_events_of_an_actor_share_a_commit_and_are_recognized_days_later()
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock };
        foreach (var days in new[] { 0, 3 })
        {
            clock.Shift = TimeSpan.FromDays(days);
            var node = await cluster.StartAsync("a", null);

            await new OutboxPublisher(node, Options(envelope => envelope.Event))
                .PublishAsync([At(1, "one"), At(2, "two")], false, default);

            Assert.Equal(["one", "two"], await Cluster.ReadAllAsync(node));
            Assert.Single(await node.ReadAsync(Cluster.Topic, 0, 10, default));
            await cluster.StopAsync(node);
        }
    }

    [Fact]
    public async Task A_store_without_an_index_of_ids_also_gets_each_event_once()
    {
        var log = new LoggedWarnings();
        await using var cluster = new Cluster(onDisk: false) { Logs = log };
        var store = DispatchProxy.Create<IEntryStore, FaultyStore>();
        var node = await cluster.StartAsync("a", null, store);
        var outbox = new OutboxPublisher(node, Options(envelope => envelope.Event));

        await outbox.PublishAsync([At(1, "one"), At(2, "two")], false, default);
        await outbox.PublishAsync([At(1, "one"), At(2, "new"), At(3, "three")], false, default);

        Assert.NotEmpty(log.With("does not index message ids"));
        Assert.Equal(["one", "two", "new", "three"], await Cluster.ReadAllAsync(node));
    }

    [Fact]
    public async Task Only_the_events_before_an_invalid_one_are_published()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var outbox = new OutboxPublisher(node, Options(e => e.Event is "bad" ? 1.5 : e.Event));

        await Assert.ThrowsAsync<GossipException>(
            () => outbox.PublishAsync([At(1, "one"), At(2, "bad"), At(3, "two")], false, default));

        Assert.Equal(["one"], await Cluster.ReadAllAsync(node));
    }

    [Fact]
    public async Task The_partition_key_is_the_persistence_id_unless_the_type_has_its_own()
    {
        await using var cluster = new Cluster();
        cluster.Messages.Add<int>("number").PartitionBy<int>(number => $"own {number}");
        var node = await cluster.StartAsync("a", null);

        await new OutboxPublisher(node, Options(e => e.Event is "typed" ? 7 : e.Event))
            .PublishAsync([At(1, "text"), At(2, "typed")], false, default);

        Assert.Equal(
            ["a", "own 7"],
            await node.SubscribeAsync<object>("news").Take(2)
                .Select(message => message.Headers["partition-key"]).ToListAsync());
    }

    [Fact]
    public async Task The_application_chooses_the_key_the_subject_the_headers_and_the_trace()
    {
        const string Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var options = Options(envelope => envelope.Event) with
        {
            PartitionKeyOf = _ => "customer",
            SubjectOf = envelope => $"orders.{envelope.Event}",
            HeadersOf = _ => new Dictionary<string, string>
            {
                ["tenant"] = "north",
                ["sequence-nr"] = "not the outbox's",
            },
            TraceContextOf = _ => ActivityContext.Parse(Trace, "vendor=1"),
        };

        await new OutboxPublisher(node, options).PublishAsync([At(1, "placed")], false, default);

        var message = await node.SubscribeAsync<string>("news").FirstAsync();
        string[] names =
            ["partition-key", "subject", "tenant", "sequence-nr", "traceparent", "tracestate"];
        Assert.Equal(
            ["customer", "orders.placed", "north", "1", Trace, "vendor=1"],
            names.Select(name => message.Headers[name]));
    }

    [Fact]
    public async Task An_event_that_was_published_with_fewer_headers_is_not_published_again()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var usual = Options(envelope => envelope.Event);
        await node.PublishAsync("news", "one", FormerOptions("outbox/orders/1/1/1", "a", 1));

        foreach (var options in new[] { usual, usual with { SubjectOf = _ => "orders" } })
        {
            await new OutboxPublisher(node, options)
                .PublishAsync([At(1, "one"), At(2, "two")], false, default);
        }

        Assert.Equal(["one", "two"], await Cluster.ReadAllAsync(node));
    }

    [Fact]
    public async Task The_mediator_publishes_what_it_was_told_before_the_application_stops()
    {
        using (var host = await StartAsync(null))
        {
            var mediator = GossipPubSub.Get(host.Services.GetRequiredService<ActorSystem>());
            for (var i = 0; i < 20_000; i++)
            {
                mediator.Mediator.Tell(new Publish("news", $"{i}"));
            }

            await host.StopAsync();
        }

        using (var host = await StartAsync(null))
        {
            var node = host.Services.GetRequiredService<GossipNode>();
            Assert.Equal(20_000, (await Cluster.ReadAllAsync(node)).Count);
            await host.StopAsync();
        }
    }

    [Fact]
    public void Progress_resumes_among_events_that_share_an_offset()
    {
        long[] offsets = [3, 7, 7, 7, 9];
        var places = PlacesOf(OutboxProgress.Start, offsets);

        for (var done = 1; done <= offsets.Length; done++)
        {
            var stored = OutboxProgress.Parse(places[done - 1].ToString());
            var after = (stored.After as Sequence)?.Value ?? 0;
            Assert.Equal(
                places[done..],
                PlacesOf(stored.Rewound, [.. offsets.Where(offset => offset > after)])
                    .Where(place => !stored.Includes(place)));
        }

        static OutboxProgress[] PlacesOf(OutboxProgress place, long[] offsets) =>
            [.. offsets.Select(offset => place = place.Next(Offset.Sequence(offset)))];
    }

    [Fact]
    public void Progress_keeps_a_time_based_offset()
    {
        var progress = OutboxProgress.Start.Next(
            Offset.TimeBasedUuid(new("5f0c2a52-8f3b-11ee-b9d1-0242ac120002")));

        Assert.Equal(progress, OutboxProgress.Parse(progress.ToString()));
    }

    [Theory]
    [InlineData("a/b", "tag", "news", "The name of an outbox")]
    [InlineData("name", "", "news", "The tag of an outbox")]
    [InlineData("name", "tag", "no spaces", "U+0020")]
    public void Invalid_options_are_refused(string name, string tag, string topic, string reason)
    {
        var options = Options(e => e.Event) with { Name = name, Tag = tag, Topic = topic };

        var error = Assert.Throws<ArgumentException>(() => GossipOutbox.Props(null!, options));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_negative_window_is_refused() => Assert.Throws<ArgumentException>(
        () => GossipOutbox.Props(
            null!, Options(e => e.Event) with { LateCommitWindow = TimeSpan.FromSeconds(-1) }));

    /// <summary>The options with which release 0.2.0 published an event.</summary>
    internal static PublishOptions FormerOptions(string id, string actor, int sequenceNr) => new()
    {
        MessageId = id,
        Key = new(id),
        Headers = new Dictionary<string, string>
        {
            ["persistence-id"] = actor,
            ["sequence-nr"] = $"{sequenceNr}",
        },
    };

    private static (EventEnvelope, OutboxProgress) At(
        long number, string text, long timestamp = 1) => (
        new(Offset.Sequence(number), "a", number, text, timestamp, []),
        OutboxProgress.Start.Next(Offset.Sequence(number)));

    private static OutboxOptions Options(Func<EventEnvelope, object?> messageOf) => new()
    {
        Name = "orders",
        Tag = "order",
        Topic = "news",
        ReadJournal = system => system.ReadJournalFor<IEventsByTagQuery>(Query),
        MessageOf = messageOf,
    };

    private Task<IHost> StartAsync(Func<EventEnvelope, object?>? messageOf) => StartHostAsync(
        "node", akka => _ = messageOf is null ? akka : akka.WithOutbox(Options(messageOf)));

    /// <summary>Starts a member of an Akka cluster, with the code of the documentation.</summary>
    private async Task<IHost> StartMemberAsync(string name, OutboxOptions outbox, IHost? seed)
    {
        const string Clustering = """
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            akka.cluster {
              gossip-interval = 100ms
              leader-actions-interval = 100ms
              failure-detector.acceptable-heartbeat-pause = 2m
            }
            """;
        var host = await StartHostAsync(name, akka => OutboxSample.AsSingleton(
            akka.AddHocon(Clustering, HoconAddMode.Prepend), outbox));
        var up = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ClusterOf(host).RegisterOnMemberUp(up.SetResult);
        ClusterOf(host).Join(ClusterOf(seed ?? host).SelfAddress);
        await up.Task.WaitAsync(Deadline);
        return host;

        static Akka.Cluster.Cluster ClusterOf(IHost member) =>
            Akka.Cluster.Cluster.Get(member.Services.GetRequiredService<ActorSystem>());
    }

    private async Task<IHost> StartHostAsync(string name, Action<AkkaConfigurationBuilder> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossipNode().AddLogging().AddHealthChecks();
        builder.Services.AddAkka("shop", akka =>
        {
            akka.AddHocon(Settings(), HoconAddMode.Prepend).WithGossip(new GossipOptions
            {
                DataDirectory = Path.Combine(_directory.FullName, name),
                Listen = null,
            });
            add(akka);
        });
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private Config Settings() => Settings("SQLite.MS", Connection);

    internal static Config Settings(string provider, string connection) =>
        ConfigurationFactory.ParseString(Hocon(provider, connection));

    private static string Hocon(string provider, string connection)
    {
        var database = $"""
            provider-name = "{provider}"
            connection-string = "{connection}"
            """;
        var sql = System.Reflection.Assembly.Load("Akka.Persistence.Sql");
        using var defaults = new StreamReader(
            sql.GetManifestResourceStream("Akka.Persistence.Sql.persistence.conf")!);
        return $$"""
            {{defaults.ReadToEnd()}}
            akka { loglevel = OFF, stdout-loglevel = OFF }
            akka.coordinated-shutdown.default-phase-timeout = 2m
            akka.persistence.journal.plugin = "akka.persistence.journal.sql"
            akka.persistence.journal.sql {
              {{database}}
              recovery-event-timeout = 2m
              circuit-breaker.call-timeout = 2m
              event-adapters.orders = "{{typeof(Adapter).AssemblyQualifiedName}}"
              event-adapter-bindings { "System.String" = orders }
            }
            {{Query}} {
              {{database}}
              refresh-interval = 100ms
              journal-sequence-retrieval.query-delay = 100ms
              journal-sequence-retrieval.ask-timeout = 2m
            }
            """;
    }

    private static Task StoreAsync(IHost host, string id, params string[] events) =>
        StoreAsync(host.Services.GetRequiredService<ActorSystem>(), id, events);

    internal static async Task StoreAsync(ActorSystem system, string id, params string[] events)
    {
        var writer = system.ActorOf(Props.Create(() => new Writer(id)));
        foreach (var stored in events)
        {
            await writer.Ask<bool>(stored, Deadline);
        }

        await writer.GracefulStop(Deadline, false);
    }

    private static async Task<List<Message<string>>> ReadAsync(IHost host, int count)
    {
        using var deadline = new CancellationTokenSource(Deadline, TimeProvider.System);
        return await host.Services.GetRequiredService<GossipNode>()
            .SubscribeAsync<string>("news", cancellationToken: deadline.Token)
            .Take(count).ToListAsync(deadline.Token);
    }

    private static Task ExpectHealthAsync(IHost host, HealthStatus status, string reason) =>
        Cluster.UntilAsync(
            async () => (await host.Services.GetRequiredService<HealthCheckService>()
                    .CheckHealthAsync(check => check.Name == "gossip-outbox-orders"))
                .Entries.Values.Single() is var entry
                && entry.Status == status
                && $"{entry.Description}".Contains(reason, StringComparison.Ordinal),
            () => $"the outbox is not {status}");

    /// <summary>Tags all but one event, the outbox's own too, and splits events at '+'.</summary>
    public sealed class Adapter : IEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) =>
            evt is "untagged" ? evt : new Tagged(evt, ImmutableHashSet.Create("order"));

        public IEventSequence FromJournal(object evt, string manifest) =>
            EventSequence.Create(((string)evt).Split('+').Cast<object>());
    }

    /// <summary>Keeps an outbox from probing its journal, however slow the machine is.</summary>
    private sealed class NeverIdleClock : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }

    /// <summary>Notes the queries with which an outbox looks for late events.</summary>
    private sealed class WatchedJournal(IEventsByTagQuery journal, ConcurrentQueue<string> searches)
        : IEventsByTagQuery, ICurrentEventsByTagQuery, ICurrentEventsByPersistenceIdQuery
    {
        public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset offset) =>
            journal.EventsByTag(tag, offset);

        public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset)
        {
            searches.Enqueue(tag);
            return ((ICurrentEventsByTagQuery)journal).CurrentEventsByTag(tag, offset);
        }

        public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(
            string persistenceId, long fromSequenceNr, long toSequenceNr)
        {
            searches.Enqueue(persistenceId);
            return ((ICurrentEventsByPersistenceIdQuery)journal)
                .CurrentEventsByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr);
        }
    }

    private sealed class Writer : ReceivePersistentActor
    {
        public Writer(string id)
        {
            PersistenceId = id;
            SnapshotPluginId = "akka.persistence.no-snapshot-store";
            Recover<string>(_ => { });
            Command<string>(stored => Persist(stored, _ => Sender.Tell(true)));
            Command<bool>(_ => Context.Stop(Self));
        }

        public override string PersistenceId { get; }

        public override Recovery Recovery => new(SnapshotSelectionCriteria.None);
    }

    private sealed class AcksRecorder(GossipNode node) : IGossipPublisher, INodeSource
    {
        public List<Acks> Asked { get; } = [];

        public Task<GossipNode> WaitForNodeAsync() => Task.FromResult(node);

        public Task<PublishReceipt> PublishAsync<T>(
            string topic, T message, PublishOptions? options = null,
            CancellationToken cancellationToken = default)
            where T : notnull
        {
            Asked.Add(options!.Acks);
            return node.PublishAsync(topic, message, options, cancellationToken);
        }

        public Task<IReadOnlyList<PublishReceipt>> PublishManyAsync<T>(
            string topic, IEnumerable<T> messages, PublishOptions? options = null,
            CancellationToken cancellationToken = default)
            where T : notnull => throw new NotSupportedException();
    }
}
