using ActorSnapshot = Gossip.Actors.Protocol.Wire.Proto.ActorSnapshot;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// The format version of a topic actor's snapshot. Every version is an <see cref="ActorSnapshot"/>
/// message, so that every build can read the number. A snapshot without one has version 1.
/// </summary>
internal static class SnapshotFormat
{
    /// <summary>
    /// The version that is written, and the newest that is read. Raise it when a build that ignores
    /// a change would restore a wrong state. A field that can be ignored needs no new version.
    /// Version 2 added states in JSON, their versions, and the unknown message types.
    /// </summary>
    public const uint Version = 2;

    /// <summary>
    /// Parks the actor if its snapshot is too new. A replay would overwrite that snapshot.
    /// </summary>
    /// <exception cref="PastLostException">A newer build wrote the snapshot.</exception>
    public static void Check(ActorSnapshot? snapshot)
    {
        if (snapshot?.Version > Version)
        {
            throw new PastLostException(
                $"Its snapshot has format version {snapshot.Version}, but this version of Gossip "
                + $"reads only up to version {Version}. The snapshot is kept: upgrade Gossip to "
                + "continue from it.");
        }
    }
}
