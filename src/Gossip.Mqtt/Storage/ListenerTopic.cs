using Gossip.Actors;

namespace Gossip.Mqtt.Storage;

/// <summary>One of a listener's two topics, whose writes follow <see cref="MqttAcks"/>.</summary>
internal sealed class ListenerTopic(
    ListenerContext context, ILatestValues<ReadOnlyMemory<byte>> values, PeerWatch peers)
{
    /// <summary>A peer that has failed unnoticed must not make clients time out.</summary>
    private static readonly PublishOptions Briefly =
        new() { Acks = Acks.Peers(1), AcksTimeout = TimeSpan.FromSeconds(2) };

    /// <summary>The node allows no longer wait.</summary>
    private static readonly PublishOptions Patiently =
        Briefly with { AcksTimeout = TimeSpan.FromHours(1) };

    public ILatestValues<ReadOnlyMemory<byte>> Values => values;

    public bool HasPeer => context.Node.ConnectedPeersOf(values.Topic).Count > 0;

    /// <summary>Completes when the writes are durable enough for clients to be answered.</summary>
    /// <param name="writes">The messages or records.</param>
    /// <param name="answers">The answers that promise them. Without any, no peer is awaited.
    /// </param>
    /// <param name="stop">Ends the wait. The writes may still be stored.</param>
    public async Task WriteAsync(
        IEnumerable<LatestWrite> writes, int answers, CancellationToken stop)
    {
        var acks = answers > 0 ? context.Options.Acks : MqttAcks.Local;
        var options = acks switch
        {
            MqttAcks.Always => Patiently,
            MqttAcks.Available when HasPeer => Briefly,
            _ => null,
        };
        var lacksCopy = acks == MqttAcks.Available && options is null;
        try
        {
            await values.WriteAsync(writes, options, stop).ConfigureAwait(false);
        }
        catch (AcknowledgementException) when (acks == MqttAcks.Available)
        {
            peers.NoteDoubt();
            lacksCopy = true;
        }

        context.Reports.WithoutCopy.Add(lacksCopy ? answers : 0);
    }
}
