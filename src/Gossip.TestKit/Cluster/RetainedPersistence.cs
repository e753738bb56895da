using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Persistence.Journal;
using Akka.Persistence.Snapshot;
using Gossip.Actors;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.TestKit.Cluster;

/// <summary>
/// Akka's in-memory plugins lose their data with the actor system. These keep it for as long as the
/// node's store exists, so that topic actors find their state after a restart of the node.
/// </summary>
internal static class RetainedPersistence
{
    public static string Config { get; } = $"""
        {ActorPersistence.Journal}.class = "{typeof(Journal).FullName}, Gossip.TestKit"
        {ActorPersistence.Snapshots}.class = "{typeof(Snapshots).FullName}, Gossip.TestKit"
        """;

    private static object StoreOf(ActorSystem system) => GossipSetup.Get(system).Resources.Store;

    internal sealed class Journal : MemoryJournal
    {
        private static readonly ConditionalWeakTable<object, JournalStorage> ByStore = [];

        protected override JournalStorage Storage { get; } =
            ByStore.GetValue(StoreOf(Context.System), _ => new());
    }

    internal sealed class Snapshots : MemorySnapshotStore
    {
        private static readonly ConditionalWeakTable<object, SnapshotStorage> ByStore = [];

        protected override SnapshotStorage Storage { get; } =
            ByStore.GetValue(StoreOf(Context.System), _ => new());
    }
}
