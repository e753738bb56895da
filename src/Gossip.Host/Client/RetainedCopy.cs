using System.Text;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;

namespace Gossip.Host.Client;

/// <summary>Stores another broker's retained messages at a node.</summary>
/// <param name="node">The node.</param>
/// <param name="target">Its retained messages.</param>
/// <param name="acks">What each write waits for.</param>
/// <param name="replaces">
/// Whether to replace values and deletions, which may come from clients that have already moved.
/// </param>
internal sealed class RetainedCopy(
    NodeClient node, RetainedMessages target, PublishQueryString acks, bool replaces)
{
    /// <summary>It loses to every other write, including one that is made meanwhile.</summary>
    private const long OldestVersion = 1;

    private readonly List<string> _kept = [];
    private readonly List<RefusedNameShape> _refused = [];
    private readonly List<(string Name, long Version)> _stale = [];
    private int _copied;

    /// <summary>The filters with which the messages were read.</summary>
    public IReadOnlyList<string> Filters { get; init; } = ["#"];

    /// <summary>Whether to delete the values of an earlier copy that are not among the messages.
    /// </summary>
    public bool Prunes { get; init; }

    public async Task<RetainedCopyShape> RunAsync(
        IReadOnlyList<ClientMessage> messages, CancellationToken stop)
    {
        var wanted = messages.ToDictionary(message => message.Name);
        var unchanged = 0;
        await foreach (var value in target.ListAsync("#", stop))
        {
            if (!wanted.TryGetValue(value.Key, out var message))
            {
                NoteIfStale(value);
                continue;
            }

            if (message.Payload.Span.SequenceEqual(BytesOf(value)))
            {
                wanted.Remove(value.Key);
                unchanged++;
            }
            else if (!replaces)
            {
                wanted.Remove(value.Key);
                _kept.Add(value.Key);
            }
        }

        foreach (var batch in LineBatch.Split(wanted.Values, SizeOf))
        {
            await WriteAsync(batch, stop);
        }

        return new(_copied, unchanged, [.. _kept], [.. _refused])
        {
            Deleted = Prunes ? await DeleteStaleAsync(stop) : 0,
            Stale = Prunes ? [] : [.. _stale.Select(value => value.Name)],
        };
    }

    private static byte[] BytesOf(LatestValueShape value) => value.Data is { } text
        ? Encoding.UTF8.GetBytes(text)
        : Convert.FromBase64String(value.Base64!);

    private static long SizeOf(ClientMessage message) =>
        message.Name.Length + message.Payload.Length;

    private void NoteIfStale(LatestValueShape value)
    {
        if (value.Headers?.ContainsKey(MqttHeaders.Copied) == true
            && Filters.Any(filter => TopicFilter.Matches(filter, value.Key)))
        {
            _stale.Add((value.Key, value.Version));
        }
    }

    /// <summary>The version of a deletion loses to a value that a client writes meanwhile.
    /// </summary>
    private async Task<int> DeleteStaleAsync(CancellationToken stop)
    {
        var headers = new Dictionary<string, string> { [MqttHeaders.Copied] = "true" };
        var deleted = 0;
        foreach (var batch in LineBatch.Split(_stale, value => value.Name.Length))
        {
            var deletions = batch.Select(
                value => new ClientMessage(value.Name, default, headers, IsRetained: true, null));
            var version = batch.Max(value => value.Version) + 1;
            var request = target.CreateWrite(deletions, acks, version);
            var receipts = (await node.SendAsync<LatestReceiptsShape>(request, stop)).Receipts;
            deleted += receipts.Count(receipt => !receipt.Superseded);
        }

        return deleted;
    }

    /// <summary>A message that the node refuses must not keep the others from being copied.
    /// </summary>
    private async Task WriteAsync(List<ClientMessage> batch, CancellationToken stop)
    {
        try
        {
            var request = target.CreateWrite(batch, acks, replaces ? null : OldestVersion);
            var receipts = (await node.SendAsync<LatestReceiptsShape>(request, stop)).Receipts;
            _copied += receipts.Count(receipt => !receipt.Superseded);
            _kept.AddRange(from receipt in receipts where receipt.Superseded select receipt.Key);
        }
        catch (CommandException e)
            when (e.Code is "payload-too-large" or "body-too-large" or "latest-key-invalid")
        {
            if (batch is [var message])
            {
                _refused.Add(new(message.Name, e.Message));
                return;
            }

            await WriteAsync(batch[..(batch.Count / 2)], stop);
            await WriteAsync(batch[(batch.Count / 2)..], stop);
        }
    }
}
