using System.Text;
using System.Text.Json;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Safety;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Publishes exported withdrawn messages. It writes the same copies as a node does, so that readers
/// recognize a message that was already imported or published again.
/// </summary>
internal static class WithdrawnImport
{
    /// <summary>Checks all lines before it publishes any.</summary>
    /// <exception cref="CommandException">A line is invalid, or a request has failed.</exception>
    public static async Task<WithdrawnSettledShape> RunAsync(
        NodeClient node, string name, Stream export, CancellationToken stop)
    {
        var topic = await node.GetAsync(NodeClient.Path(name), ApiJson.Shared.TopicShape, stop);
        var id = new TopicId(Hash.Read(Convert.FromHexString(topic.Id)));
        var copies = await ReadCopiesAsync(export, id, stop);
        foreach (var batch in LineBatch.Split(copies, SizeOf))
        {
            var lines = batch.Select(copy => ApiJson.Text(ResponseMapper.Shape(copy)));
            var body = Encoding.UTF8.GetBytes(string.Join('\n', lines));
            await node.PublishAsync(topic.Name, body, ApiNames.BatchType, stop);
        }

        return new(topic.Name, copies.Count);
    }

    private static long SizeOf(Payload copy) => default(PayloadListSize).With([copy]).Bytes;

    private static async Task<List<Payload>> ReadCopiesAsync(
        Stream export, TopicId topic, CancellationToken stop)
    {
        using var reader = SavedText.Open(export);
        var copies = new List<Payload>();
        for (var number = 1; await ReadLineAsync(reader, stop) is { } line; number++)
        {
            if (!string.IsNullOrWhiteSpace(line))
            {
                var (id, message) = ParseLine(line, number);
                copies.Add(WithdrawnCopy.Of(message, id, topic));
            }
        }

        return copies;
    }

    private static async Task<string?> ReadLineAsync(StreamReader reader, CancellationToken stop)
    {
        try
        {
            // A read of standard input cannot be cancelled, but the wait for it can.
            var line = await reader.ReadLineAsync(stop).AsTask().WaitAsync(stop);
            SavedText.Check(reader, line);
            return line;
        }
        catch (DecoderFallbackException e)
        {
            throw CommandException.Usage(
                $"The export {SavedText.Describe(reader, e)}. Nothing was imported.");
        }
    }

    private static (MessageReference Id, Payload Message) ParseLine(string line, int number)
    {
        try
        {
            using var json = JsonDocument.Parse(line);
            return json.RootElement is { ValueKind: JsonValueKind.Object } message
                && message.TryGetProperty("payload", out var payload)
                && message.TryGetProperty("id", out var text)
                && MessageReference.Parse(text.ToString()) is { } id
                    ? (id, PublishLine.Read(Encoding.UTF8.GetBytes(payload.GetRawText())))
                    : throw new FormatException("it needs a valid \"id\" and a \"payload\"");
        }
        catch (Exception e) when (e is JsonException or FormatException
            or InvalidOperationException)
        {
            throw CommandException.Usage(
                $"Line {number} is not a message from gossip withdrawn export: "
                + $"{e.Message.TrimEnd('.')}. Nothing was imported.");
        }
    }
}
