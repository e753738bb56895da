using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>
/// An application with an outbox, whose journal lies beside the data directory of a release
/// fixture. The release writer compiles this file against 0.2.0 and later releases.
/// </summary>
internal sealed class ReleaseOutbox(string dataDirectory) : IAsyncDisposable
{
    public const string Prefix = "outbox ";

    /// <summary>The event that is stored, but not published, when the fixture is packed.</summary>
    public const string LastEvent = "shipped";

    private const string Query = "akka.persistence.query.journal.sql";
    private const string Tag = "order";

    private readonly ActorSystem _system = ActorSystem.Create("shop", SettingsOf(dataDirectory));

    /// <summary>
    /// Describes what the outbox publishes when it starts again. It gets a new topic, because
    /// message ids would hide lost progress in the old one.
    /// </summary>
    public static async Task<string> ContinueAsync(GossipNode node, string dataDirectory)
    {
        const string Topic = "later-events";
        using var deadline = new CancellationTokenSource(ReleaseNode.Patience, TimeProvider.System);
        await using var outbox = new ReleaseOutbox(dataDirectory);
        outbox.Start(node, Topic);
        var first = await node.SubscribeAsync<string>(Topic, null, deadline.Token)
            .FirstAsync(deadline.Token);
        return $"{Prefix}continues with '{first.Value}'";
    }

    public void Start(GossipNode node, string topic) => _system.ActorOf(GossipOutbox.Props(
        node,
        new()
        {
            Name = "orders",
            Tag = Tag,
            Topic = topic,
            ReadJournal = system => system.ReadJournalFor<IEventsByTagQuery>(Query),
        }));

    public async Task StoreAsync(params string[] events)
    {
        var order = _system.ActorOf(Props.Create(() => new Order()));
        foreach (var stored in events)
        {
            await order.Ask<bool>(stored, ReleaseNode.Patience);
        }
    }

    public async ValueTask DisposeAsync() => await _system.Terminate();

    private static Config SettingsOf(string dataDirectory)
    {
        var journal = Path.Combine(Path.GetDirectoryName(dataDirectory)!, "shop.db");
        var database = $"""
            provider-name = "SQLite.MS"
            connection-string = "Data Source={journal};Pooling=false"
            """;
        return ConfigurationFactory
            .ParseString($$"""
                akka { loglevel = OFF, stdout-loglevel = OFF }
                akka.persistence.journal.plugin = "akka.persistence.journal.sql"
                akka.persistence.journal.sql {
                  {{database}}
                  recovery-event-timeout = 2m
                }
                {{Query}} {
                  {{database}}
                  refresh-interval = 100ms
                  journal-sequence-retrieval.query-delay = 100ms
                }
                """)
            .WithFallback(ConfigurationFactory.FromResource(
                "Akka.Persistence.Sql.persistence.conf", Assembly.Load("Akka.Persistence.Sql")));
    }

    private sealed class Order : ReceivePersistentActor
    {
        public Order()
        {
            SnapshotPluginId = "akka.persistence.no-snapshot-store";
            Recover<string>(_ => { });
            Command<string>(stored => Persist(new Tagged(stored, [Tag]), _ => Sender.Tell(true)));
        }

        public override string PersistenceId => "order-17";

        public override Recovery Recovery => new(SnapshotSelectionCriteria.None);
    }
}
