using System.Collections.Concurrent;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Keeps the unfinished exchanges of absent clients. Without them, messages can repeat but are not
/// lost, so they are discarded whenever the client may have used another node. Thread-safe.
/// </summary>
internal sealed class ParkedExchanges(ListenerContext context, PeerWatch peers)
{
    /// <summary>Bounds what clients can leave behind under ever new ids.</summary>
    private const long BytesMax = 128 << 20;

    private readonly ConcurrentDictionary<ClientKey, Parked> _parked = new();
    private long _bytes;

    public void Add(SessionRecord record, UnfinishedExchanges exchanges)
    {
        Remove(record.Client);
        var size = exchanges.EstimateBytes();
        if (Interlocked.Read(ref _bytes) + size > BytesMax)
        {
            context.Reports.ReportRefusal(
                record.Client, Reason.QuotaExceeded,
                "There is no room for its unfinished exchanges, so their messages may repeat.");
            return;
        }

        Interlocked.Add(ref _bytes, size);
        _parked[record.Client] = new(record, exchanges, context.Time.GetTimestamp(), size);
    }

    /// <summary>Removes a client's exchanges, and returns them if they are still valid.</summary>
    /// <param name="client">The client.</param>
    /// <param name="resumed">The record that the client resumes, or null.</param>
    public UnfinishedExchanges? Remove(ClientKey client, SessionRecord? resumed = null)
    {
        if (!_parked.TryRemove(client, out var parked))
        {
            return null;
        }

        Interlocked.Add(ref _bytes, -parked.Bytes);
        return resumed?.IsOfSameConnection(parked.Record) == true
            && peers.WereAllReachableSince(parked.At)
                ? parked.Exchanges
                : null;
    }

    /// <summary>Frees a client's exchanges if its record shows a later use elsewhere.</summary>
    public void RemoveIfSuperseded(SessionRecord stored)
    {
        if (stored.Listener != context.Id && _parked.TryGetValue(stored.Client, out var parked)
            && stored.Supersedes(parked.Record))
        {
            Remove(stored.Client);
        }
    }

    private sealed record Parked(
        SessionRecord Record, UnfinishedExchanges Exchanges, long At, int Bytes);
}
