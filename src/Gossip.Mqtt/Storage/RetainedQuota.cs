using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Storage;

/// <summary>
/// Keeps the clients of one authenticated name from using up the retained messages of all.
/// Thread-safe.
/// </summary>
/// <param name="context">The listener.</param>
/// <param name="topic">The topic of messages.</param>
/// <param name="hasAuthenticatedSessions">Whether an authenticated name has a session.</param>
internal sealed class RetainedQuota(
    ListenerContext context, ListenerTopic topic, Func<bool> hasAuthenticatedSessions)
{
    private const string MemoryRefusal =
        "The retained messages of its name have used up their share of the memory for latest "
        + "values. Raise sizes.latest-memory-max on every node, or delete large retained messages.";

    private const string DataRefusal =
        "The retained messages of its name have used up their share of the topic, whose size is "
        + "fixed. Delete large retained messages, or publish smaller ones.";

    /// <summary>
    /// A name may use this many times the room that remains free. A single name thus gets seven
    /// eighths of the room, because many installations have no other.
    /// </summary>
    private const int MultipleOfFree = 7;

    /// <summary>A value may always vary by so many bytes, as between "on" and "off".</summary>
    private const int Variation = 256;

    /// <summary>What a header takes besides its value, in characters.</summary>
    private const int HeaderOverhead = 20;

    /// <summary>A name is stored as the key, as the subject and as the partition key.</summary>
    private const int CopiesOfName = 3;

    /// <summary>The headers of a fixed size that every retained message has, in characters.
    /// </summary>
    private const int FixedHeaders = 40;

    private readonly NameShares _shares = new(
        new(context.Options.MaxRecordBytes, NodeStore.LatestMemoryLimit(context.Node)),
        NodeStore.LatestDeletionsKeptFor(context.Node), context.Time)
    {
        Multiple = MultipleOfFree,
    };

    /// <summary>The number of retained messages.</summary>
    public int Count => _shares.CountLive();

    /// <summary>Follows the retained messages of all nodes.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await foreach (var (key, value) in topic.Values.WatchAsync("", stop).ConfigureAwait(false))
        {
            if (value is null)
            {
                _shares.End(key);
            }
            else
            {
                _shares.Set(key, ChargeOf(value));
            }
        }
    }

    /// <summary>Marks the messages of one client that exceed the share of its name.</summary>
    /// <returns>Counts the other messages while they are being written.</returns>
    public async ValueTask<IDisposable?> AdmitAsync(
        IEnumerable<PendingWrite> writes, CancellationToken stop)
    {
        Reservation? reservation = null;
        try
        {
            foreach (var write in writes.Where(write => write.Write.Key is not null))
            {
                reservation ??= new(_shares, NameIn(write.Message.Headers)!);
                await AdmitAsync(write, reservation, stop).ConfigureAwait(false);
            }

            return reservation;
        }
        catch
        {
            reservation?.Dispose();
            throw;
        }
    }

    /// <summary>Checks a will, whose write fails in the same way if the node is full.</summary>
    /// <exception cref="GossipException">latest-full.</exception>
    public async Task ThrowIfExceededAsync(
        ClientMessage will, LatestWrite write, CancellationToken stop)
    {
        var pending = new PendingWrite(will, write, answer: null);
        using var reservation = await AdmitAsync([pending], stop).ConfigureAwait(false);
        if (pending.Refusal is not null || pending.Write != write)
        {
            throw new GossipException(
                GossipErrorCodes.LatestFull, RefusalOf(NameIn(will.Headers)!));
        }
    }

    /// <summary>The deletion of a key without a value takes room, but no watcher sees its author.
    /// </summary>
    public void ChargeDeletions(IEnumerable<PendingWrite> stored)
    {
        foreach (var message in stored.Where(w => w.Write.IsDeletion).Select(w => w.Message))
        {
            _shares.SetEndedIfUnknown(message.Name, NameIn(message.Headers)!, SizeOf(message));
        }
    }

    private static string? NameIn(IReadOnlyDictionary<string, string> headers) =>
        MqttHeaders.PublisherIn(headers)?.Name;

    private static Footprint SizeOf(ClientMessage message) =>
        SizeOf(message.Name, message.Payload.Length, message.Headers);

    /// <summary>Counts only the headers that a message has both before and after it is stored.
    /// </summary>
    private static Footprint SizeOf(
        string name, int payloadBytes, IReadOnlyDictionary<string, string> headers)
    {
        var characters = FixedHeaders + headers
            .Where(header => MqttHeaders.ComesFromClient(header.Key))
            .Sum(header => HeaderOverhead + header.Value.Length);
        return Footprint.OfValue((CopiesOfName * name.Length) + characters, payloadBytes);
    }

    private async ValueTask AdmitAsync(
        PendingWrite write, Reservation reservation, CancellationToken stop)
    {
        var (key, size) = (write.Message.Name, SizeOf(write.Message));
        if (!IsExceededBy(reservation.Name))
        {
            reservation.Add(key, size, _shares.FindLive(key)?.Size ?? default);
            return;
        }

        var allowance = reservation.MemoryOf(key)
            ?? await FindAllowanceAsync(key, stop).ConfigureAwait(false);
        if (write.Write.IsDeletion && allowance is null)
        {
            write.DropKey();
        }
        else if (!write.Write.IsDeletion && size.Memory > (allowance ?? 0))
        {
            write.Refusal = RefusalOf(reservation.Name);
        }
    }

    private string RefusalOf(string name) =>
        _shares.IsDataExceededBy(name) ? DataRefusal : MemoryRefusal;

    /// <summary>Anonymous clients need not leave room while there is nobody else to use it.
    /// </summary>
    private bool IsExceededBy(string name) =>
        _shares.IsExceededBy(name, NodeStore.LatestMemoryUsed(context.Node))
        && (_shares.HasAuthenticated || hasAuthenticatedSessions());

    /// <summary>Reads the value itself, because the charges follow the topic with a delay.
    /// </summary>
    private async ValueTask<long?> FindAllowanceAsync(string key, CancellationToken stop) =>
        await topic.Values.GetAsync(key, stop).ConfigureAwait(false) is { } current
            ? ChargeOf(current).Allowance
            : null;

    private NameShares.Charge ChargeOf(LatestValue<ReadOnlyMemory<byte>> value)
    {
        var size = SizeOf(value.Key, value.Value.Length, value.Headers);
        var fresh = size.Memory + Variation;
        var earlier = _shares.FindLive(value.Key)?.Allowance ?? 0;
        return new(NameIn(value.Headers), size)
        {
            // An expired value keeps its bytes until snapshots omit it.
            FreedAtEnd = value.Expires is null ? value.Value.Length : 0,

            // Otherwise, many small steps could add up to any size.
            Allowance = size.Memory <= earlier ? Math.Min(earlier, fresh) : fresh,
        };
    }

    /// <summary>The room for messages that are admitted, but may not be charged yet.</summary>
    private sealed class Reservation(NameShares shares, string name) : IDisposable
    {
        private readonly Dictionary<string, Footprint> _sizes = [];
        private Footprint _growth;

        public string Name => name;

        public long? MemoryOf(string key) =>
            _sizes.TryGetValue(key, out var size) ? size.Memory + Variation : null;

        public void Add(string key, Footprint size, Footprint stored)
        {
            var before = _sizes.GetValueOrDefault(key, stored);
            _sizes[key] = size;
            if (size.Memory > before.Memory)
            {
                _growth += size - before;
                shares.Add(name, size - before);
            }
        }

        public void Dispose() => shares.Add(name, default(Footprint) - _growth);
    }
}
