using System.Collections.Immutable;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// Notes that a session went on although a listener had not answered. That listener can have a
/// record with other subscriptions, which must not be lost when this record replaces it.
/// </summary>
/// <param name="Version">The version of the last record that all listeners may have.</param>
/// <param name="Cursor">The cursor of that record.</param>
internal sealed record SessionFork(long Version, string Cursor)
{
    /// <summary>Keeps a record small if a client uses ever new filters.</summary>
    private const int RemovedCharactersMax = 2048;

    /// <summary>The version of the record that the present connection resumed.</summary>
    public long Parent { get; init; }

    /// <summary>The filters that the client has unsubscribed since, the newest last.</summary>
    public ImmutableArray<string> Removed { get; init; } = [];

    /// <summary>Returns the fork of a connection that has not reached every listener.</summary>
    public static SessionFork After(SessionRecord? previous, SessionRecord? resumed)
    {
        var parent = previous?.Version ?? 0;
        return (resumed?.Fork ?? new(parent, resumed?.Cursor ?? "")) with { Parent = parent };
    }

    /// <summary>Returns what a replaced record has to add to the session, or null.</summary>
    public static SessionRecord? Salvage(SessionRecord loser, SessionRecord winner)
    {
        if (winner is not { Fork: { } fork, IsPersistent: true } || !loser.IsPersistent
            || loser.IsOfSameConnection(winner) || loser.Version <= fork.Version
            || loser.Version == fork.Parent)
        {
            return null;
        }

        // A cursor also covers the messages that its own subscriptions did not want.
        return loser with
        {
            Subscriptions = loser.Subscriptions.RemoveAll(s => fork.Removed.Contains(s.Filter)),
            Cursor = Includes(loser, winner.Subscriptions) ? loser.Cursor : fork.Cursor,
            Will = null,
        };
    }

    /// <summary>Adds the subscriptions of a salvaged record to the record that is resumed.
    /// </summary>
    /// <returns>The record, and a second cursor that also counts for it.</returns>
    public static (SessionRecord Record, string? AlsoCovered) Merge(
        SessionRecord resumed, SessionRecord salvaged)
    {
        var exchanges = resumed.Exchanges;
        if (salvaged.Exchanges is { IsComplete: true } && exchanges is not null)
        {
            var own = exchanges.Outbound.Select(delivery => delivery.Id);
            var doubted = exchanges.Doubted.Union(PacketIds.OpenIn(salvaged).Except(own));
            exchanges = exchanges with { Doubted = [.. doubted] };
        }
        else if (exchanges is not null && salvaged.HasUsedQos2)
        {
            // The other listener's open ids are unknown, so the session leaves its block.
            exchanges = exchanges with { Salt = exchanges.Salt + 1 };
        }

        var merged = resumed with
        {
            Exchanges = exchanges,
            HasUsedQos2 = resumed.HasUsedQos2 || salvaged.HasUsedQos2,
        };
        if (FindMissing(resumed.Subscriptions, salvaged) is not [_, ..] missing)
        {
            return (merged, Includes(salvaged, resumed.Subscriptions) ? salvaged.Cursor : null);
        }

        merged = merged with
        {
            Subscriptions = [.. resumed.Subscriptions, .. missing],
            Cursor = salvaged.Cursor,
            Exchanges = exchanges?.WithoutOutbound(),
        };
        return (merged, null);
    }

    public static ClientSubscription[] FindMissing(
        IEnumerable<ClientSubscription> own, SessionRecord salvaged) =>
        [.. salvaged.Subscriptions.ExceptBy(own.Select(s => s.Filter), s => s.Filter)];

    /// <summary>Forgets the oldest filters if there are many, which can then come back.</summary>
    public SessionFork Without(string filter)
    {
        var removed = Removed.Remove(filter).Add(filter);
        while (removed.Sum(text => text.Length) > RemovedCharactersMax)
        {
            removed = removed.RemoveAt(0);
        }

        return this with { Removed = removed };
    }

    private static bool Includes(SessionRecord record, IEnumerable<ClientSubscription> others) =>
        !others.Select(s => (s.Filter, s.Qos))
            .Except(record.Subscriptions.Select(s => (s.Filter, s.Qos))).Any();
}
