using Proto = Gossip.Actors.Protocol.Wire.Proto;
using Proof = Gossip.Actors.Protocol.Wire.Proto.MembershipProof;

namespace Gossip.Actors.Network.Remoting;

/// <summary>The part that a shared database has in the greetings of its instances.</summary>
internal interface IDatabaseAdmission
{
    /// <summary>The member secret that the database stores.</summary>
    byte[] Secret { get; }

    /// <summary>Adds this node's place in the database to its proof.</summary>
    void Present(Proof own, bool isToOtherDatabase);

    /// <summary>Looks up the place that a peer presents in its two frames.</summary>
    Task<DatabasePlace> CheckAsync(
        Did peer, Proto.Greeting greeting, Proof proof, bool usesOtherDatabase,
        CancellationToken stop);
}

/// <summary>The place that a peer says it has in a database, and what is known about it.</summary>
/// <param name="Number">It rises each time that an instance takes the place.</param>
/// <param name="Instance">The id of the peer's process.</param>
/// <param name="Check">What this node's database says.</param>
internal sealed record DatabasePlace(ulong Number, long Instance, SeatCheck Check)
{
    /// <summary>The place of every peer, for a node that has a store of its own.</summary>
    public static readonly DatabasePlace None = new(0, 0, SeatCheck.NotNeeded);

    public bool IsHere => Check == SeatCheck.Held;

    /// <summary>Null unless the place is in another database.</summary>
    public ServiceId? Service { get; init; }

    /// <summary>Whether the peer's key and address are those of a running instance here.</summary>
    public bool IsOwnInstance { get; init; }

    /// <inheritdoc cref="PeerCredentials.MayUseCopy"/>
    public bool MayBeInCopy { get; init; }

    /// <summary>Whether this is a later taking of a place in another database.</summary>
    public bool Supersedes(DatabasePlace other) =>
        Service is not null && other.Service == Service && other.Number < Number;
}
