using Gossip.Mqtt.Sessions.Handover;

namespace Gossip.Mqtt.Sessions;

/// <summary>Decides which packet ids a connection uses, and which exchanges it continues.</summary>
/// <remarks>
/// A client that still holds a QoS 2 id takes the next message with that id for a repeat, and drops
/// it. Each run of a listener therefore uses another block of ids for a session, so it needs no
/// knowledge of what the client did elsewhere. Ids that may be open are released once. Strict
/// clients disconnect at a PUBREL that they do not expect, so it is not repeated, and the session
/// moves to other blocks instead.
/// </remarks>
internal static class PacketIds
{
    public const int BlockSize = 32;

    /// <summary>The lower half of the ids belongs to QoS 2, and the upper half to QoS 1.</summary>
    public const int Blocks = 1024;

    /// <summary>Release 0.3.0 used only this block, so its stored records name none.</summary>
    private const int OlderReleaseBlock = 0;

    public static IEnumerable<ushort> In(int block) =>
        Enumerable.Range((block * BlockSize) + 1, BlockSize).Select(id => (ushort)id);

    /// <summary>Returns the QoS 2 ids that a record's client may hold.</summary>
    public static IEnumerable<ushort> OpenIn(SessionRecord record) => record.Exchanges switch
    {
        { IsComplete: true } known => known.WithoutOutbound().Doubted,
        var unknown => (record.HasUsedQos2 ? In(unknown?.Block ?? OlderReleaseBlock) : [])
            .Union(unknown?.Doubted ?? []),
    };

    /// <summary>
    /// Chooses a new connection's block of packet ids, and returns it with the unfinished exchanges
    /// that the connection takes over and the ids that its client must release.
    /// </summary>
    /// <param name="own">The record of the new connection.</param>
    /// <param name="resumed">The session that it continues, or null.</param>
    /// <param name="reach">The result of the handover.</param>
    /// <param name="others">The other listeners, whose blocks it avoids.</param>
    public static StoredExchanges Continue(
        SessionRecord own, SessionRecord? resumed, Reach reach, IReadOnlyList<long> others)
    {
        var inherited = resumed?.Exchanges is { IsComplete: true } complete
            ? complete
            : new(resumed?.Exchanges?.Salt ?? own.Connection, 0)
            {
                Doubted = resumed is null ? [] : [.. OpenIn(resumed)],
            };

        // The client may have released an id elsewhere, and used it for an equal message since.
        inherited = reach == Reach.Complete ? inherited : inherited with { Inbound = [] };
        return ChooseBlock(own, inherited, others);
    }

    /// <summary>Returns a first record's exchanges without deliveries that cannot continue.
    /// </summary>
    public static StoredExchanges GiveUpOutbound(SessionRecord own, IReadOnlyList<long> others) =>
        ChooseBlock(own, own.Exchanges!.WithoutOutbound(), others);

    private static StoredExchanges ChooseBlock(
        SessionRecord own, StoredExchanges inherited, IReadOnlyList<long> others)
    {
        var salt = inherited.Doubted.IsEmpty ? inherited.Salt : own.Connection;
        var taken = others.Select(listener => BlockOf(listener, salt))
            .Concat(inherited.Doubted.Select(id => (id - 1) / BlockSize)).ToHashSet();
        var candidates = Enumerable.Range(0, Blocks).Select(n => BlockOf(own.Listener ^ n, salt));
        var block = candidates.FirstOrDefault(free => !taken.Contains(free), candidates.First());
        return inherited with { Salt = salt, Block = block };
    }

    /// <summary>Mixes the bits, so that two listeners differ for almost every salt.</summary>
    private static int BlockOf(long listener, long salt)
    {
        const ulong GoldenRatio = 0x9E3779B97F4A7C15;
        var mixed = unchecked((ulong)(listener ^ salt) * GoldenRatio);
        mixed = unchecked((mixed ^ (mixed >> 32)) * GoldenRatio);
        return 1 + (int)((mixed >> 32) % (Blocks - 1));
    }
}
