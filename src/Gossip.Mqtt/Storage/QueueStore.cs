using Gossip.Actors;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Storage;

/// <summary>The keys of the clients topic that hold offline queues.</summary>
internal sealed class QueueStore(ILatestValues<ReadOnlyMemory<byte>> values)
{
    private const string Prefix = "queue/";

    /// <summary>Returns the client whose queue has this key, or null.</summary>
    public static ClientKey? ClientOf(string key) =>
        key.StartsWith(Prefix, StringComparison.Ordinal)
        && key.Split('/', 3) is [_, var name, var id]
            ? new(Uri.UnescapeDataString(name), id)
            : null;

    public IAsyncEnumerable<LatestChange<ReadOnlyMemory<byte>>> WatchAsync(
        CancellationToken stop) => values.WatchAsync(Prefix, stop);

    /// <summary>Returns null if the client has no queue that this release can read.</summary>
    public async Task<OfflineQueue?> FindAsync(ClientKey client, CancellationToken stop) =>
        await values.GetAsync(KeyOf(client), stop).ConfigureAwait(false) is { } stored
            ? OfflineQueueFormat.TryDecode(stored.Value)
            : null;

    /// <summary>The queue expires, in case no listener remains that would delete it.</summary>
    public Task SaveAsync(SessionRecord record, OfflineQueue queue, CancellationToken stop) =>
        values.PutAsync(
            KeyOf(record.Client), OfflineQueueFormat.Encode(queue),
            new() { TimeToLive = record.Expiry + SessionStore.KeepExpired }, stop);

    public Task DeleteAsync(ClientKey client, CancellationToken stop) =>
        values.DeleteAsync(KeyOf(client), null, stop);

    public static string KeyOf(ClientKey client) =>
        $"{Prefix}{Uri.EscapeDataString(client.Name)}/{client.Id}";
}
