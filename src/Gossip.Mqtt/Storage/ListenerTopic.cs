using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;

namespace Gossip.Mqtt.Storage;

/// <summary>One of a listener's two topics, whose writes follow <see cref="MqttAcks"/>.</summary>
internal sealed class ListenerTopic(
    ListenerContext context, ILatestValues<ReadOnlyMemory<byte>> values, PeerWatch peers)
{
    private static readonly PublishOptions Briefly = AvailableCopy.Await(new());

    /// <summary>The node allows no longer wait.</summary>
    private static readonly PublishOptions Patiently =
        Briefly with { AcksTimeout = TimeSpan.FromHours(1) };

    private readonly Lock _gate = new();
    private PublishReceipt? _newest;
    private (PublishReceipt? Of, string Text) _token = (null, "");

    public ILatestValues<ReadOnlyMemory<byte>> Values => values;

    public bool HasPeer => context.Node.ConnectedPeersOf(values.Topic).Count > 0;

    /// <summary>A peer without a disk or with shorter limits would be awaited in vain.</summary>
    public bool CanGetCopy => NodePeers.CanAcknowledge(context.Node, values.Topic);

    /// <summary>Completes when the writes are durable enough for clients to be answered.</summary>
    /// <param name="writes">The messages or records.</param>
    /// <param name="answers">The answers that promise them. Without any, no peer is awaited.
    /// </param>
    /// <param name="stop">Ends the wait. The writes may still be stored.</param>
    public Task WriteAsync(IEnumerable<LatestWrite> writes, int answers, CancellationToken stop) =>
        WriteAsync(writes, answers, areFromClient: false, stop);

    /// <summary>The same. A full topic refuses only the messages that clients publish.</summary>
    public async Task WriteAsync(
        IEnumerable<LatestWrite> writes, int answers, bool areFromClient, CancellationToken stop)
    {
        var acks = answers > 0 ? context.Options.Acks : MqttAcks.Local;
        var options = acks switch
        {
            MqttAcks.Always => Patiently,
            MqttAcks.Available when CanGetCopy => Briefly,
            _ => null,
        };
        var lacksCopy = acks == MqttAcks.Available && options is null;
        options = areFromClient ? options : PacedPublishes.AsOwn(options);
        try
        {
            NoteStored(await values.WriteAsync(writes, options, stop).ConfigureAwait(false));
        }
        catch (AcknowledgementException e) when (acks == MqttAcks.Available)
        {
            NoteStored(e.Published);
            peers.NoteDoubt();
            lacksCopy = true;
        }

        context.Reports.WithoutCopy.Add(lacksCopy ? answers : 0);
    }

    /// <summary>Returns an order token for all finished writes. Only one task calls it.</summary>
    public async Task<string> CreateTokenAsync(CancellationToken stop)
    {
        if (Volatile.Read(ref _newest) is { } newest && !ReferenceEquals(newest, _token.Of))
        {
            var text = await context.Node.CreateOrderTokenAsync([newest], null, stop)
                .ConfigureAwait(false);
            _token = (newest, text);
        }

        return _token.Text;
    }

    /// <summary>Waits until this node has the writes for which another one has made a token.
    /// </summary>
    public async Task WaitForTokenAsync(string token, CancellationToken stop)
    {
        if (token.Length > 0)
        {
            await ThrowIfLeftAsync(stop).ConfigureAwait(false);
            await context.Node.WaitForOrderTokenAsync(values.Topic, token, stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Reading messages would join a topic again that the node has left, and would hide that the
    /// listener can no longer write to it. Reading any latest value fails instead.
    /// </summary>
    public Task ThrowIfLeftAsync(CancellationToken stop) =>
        values.GetVersionAsync("any", stop).AsTask();

    private void NoteStored(IReadOnlyList<PublishReceipt> receipts)
    {
        using var scope = _gate.EnterScope();
        if (receipts is [.., var last] && !(last.Position.Position < _newest?.Position.Position))
        {
            _newest = last;
        }
    }
}
