using Akka.Actor;
using Akka.Configuration;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Gives the persistence plugins of a seat the writer of its store. Akka.Persistence.Sql would use
/// connections of its own, on which an instance could still commit after it has lost the seat.
/// </summary>
/// <remarks>
/// The plugins also read through the writer, which shows only what is durable, and only after the
/// writes that are waiting.
/// </remarks>
internal sealed class SeatPersistence(SqlWriter writer) : IExtension
{
    /// <summary>Returns the settings of the plugins, which can start from now on.</summary>
    public static Config AddTo(ActorSystem system, SqlWriter writer)
    {
        system.RegisterExtension(new Provider(writer));
        return ConfigurationFactory.ParseString(
            $$"""
            {{ActorPersistence.Journal}} {
              class = "{{typeof(SeatJournal).FullName}}, Gossip.Actors"
              replay-filter.mode = off
              recovery-event-timeout = 10s
              circuit-breaker.reset-timeout = 3s
            }
            {{ActorPersistence.Snapshots}} {
              class = "{{typeof(SeatSnapshotStore).FullName}}, Gossip.Actors"
              circuit-breaker.reset-timeout = 3s
            }
            """);
    }

    public Task WriteAsync(Action<SqlSession> write, CancellationToken stop) =>
        writer.WriteAsync((session, _) => session.Transact(() => write(session)), stop);

    public Task<T> ReadAsync<T>(Func<SqlSession, T> read, CancellationToken stop) =>
        writer.WithAsync((session, _) => read(session), stop);

    private sealed class Provider(SqlWriter writer) : ExtensionIdProvider<SeatPersistence>
    {
        public override SeatPersistence CreateExtension(ExtendedActorSystem system) => new(writer);
    }
}
