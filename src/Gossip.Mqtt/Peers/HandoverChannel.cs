using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Sessions.Handover;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Peers;

/// <summary>Carries handover messages through the clients topic, in order. Thread-safe.</summary>
internal sealed class HandoverChannel(
    ListenerContext context, ListenerTopic messages, ListenerTopic records, StartAt start)
{
    private const string Subject = "handover";

    /// <summary>So many messages share a write to disk.</summary>
    private const int BatchMax = 512;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    /// <summary>It holds a message for each client that is connecting, here or elsewhere.</summary>
    private readonly Channel<HandoverMessage> _outgoing = Channel.CreateBounded<HandoverMessage>(
        4 * Math.Min(context.Options.MaxConnections, 1 << 20));

    private StartAt _next = start;

    /// <summary>A message that finds no room is left out, and its request times out.</summary>
    public void Send(HandoverMessage message) => _outgoing.Writer.TryWrite(message);

    public async Task WriteAsync(CancellationToken stop)
    {
        while (await _outgoing.Reader.WaitToReadAsync(stop).ConfigureAwait(false))
        {
            List<HandoverMessage> batch = [];
            while (batch.Count < BatchMax && _outgoing.Reader.TryRead(out var message))
            {
                batch.Add(message);
            }

            await AddTokensAsync(batch, stop).ConfigureAwait(false);
            await records.Values.WriteAsync(batch.Select(ToWrite), PacedPublishes.Options, stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Passes on each message of another listener, with the DID of its node.</summary>
    public async Task ReadAsync(Action<HandoverMessage, string> handle, CancellationToken stop)
    {
        await records.ThrowIfLeftAsync(stop).ConfigureAwait(false);
        var options = new SubscribeOptions { Start = _next, Filter = new() { Subject = Subject } };
        await foreach (var stored in context.Node
            .SubscribeAsync<byte[]>(records.Values.Topic, options, stop).ConfigureAwait(false))
        {
            _next = StartAt.After(stored.Position);
            if (TryDecode(stored.Value) is { } message && message.From != context.Id)
            {
                handle(message, stored.Author);
            }
        }
    }

    /// <summary>Waits for a limited time for all that the answering listeners had stored.</summary>
    /// <returns>
    /// Whether their records have arrived. Messages that are still missing only arrive late.
    /// </returns>
    public async Task<bool> WaitForContentAsync(HandoverAnswer[] answers, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(context.Options.HandoverTimeout, context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
        var ofRecords = Task.WhenAll(
            answers.Select(answer => records.WaitForTokenAsync(answer.Records, either.Token)));
        var ofMessages = Task.WhenAll(
            answers.Select(answer => messages.WaitForTokenAsync(answer.Messages, either.Token)));
        await Task.WhenAll(ofRecords, ofMessages)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        return ofRecords.IsCompletedSuccessfully;
    }

    private static LatestWrite ToWrite(HandoverMessage message) => LatestWrite.WithoutKey(
        OutgoingMessage.Of(JsonSerializer.SerializeToUtf8Bytes(message, Json)) with
        {
            Subject = Subject,
        });

    /// <summary>Returns null for a malformed message, and for one of a newer release.</summary>
    private static HandoverMessage? TryDecode(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize<HandoverMessage>(json, Json);
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            return null;
        }
    }

    private async Task AddTokensAsync(List<HandoverMessage> batch, CancellationToken stop)
    {
        if (!batch.Exists(message => message is HandoverAnswer))
        {
            return;
        }

        var ofMessages = await messages.CreateTokenAsync(stop).ConfigureAwait(false);
        var ofRecords = await records.CreateTokenAsync(stop).ConfigureAwait(false);
        for (var i = 0; i < batch.Count; i++)
        {
            if (batch[i] is HandoverAnswer answer)
            {
                batch[i] = answer with { Messages = ofMessages, Records = ofRecords };
            }
        }
    }
}
