using System.Net.ServerSentEvents;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Peers;

/// <summary>
/// A client of the <c>gossip</c> program. Each open call has an HTTP connection of its own, and
/// messages arrive as server-sent events.
/// </summary>
internal sealed class HttpWorker : WorkerLoop
{
    private static readonly HttpClient Client = new();

    private Uri _entries = null!;

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var topic = $"{others[0].TrimEnd('/')}/topics/{NodeWorker.Topic}";
        _entries = new($"{topic}/entries");
        var stream = await Client.GetStreamAsync(new Uri($"{topic}/stream?after=now"));
        Receiver.Following = Task.Run(async () =>
        {
            await foreach (var item in SseParser.Create(stream, PayloadOf).EnumerateAsync())
            {
                if (item.Data is { } payload)
                {
                    Receiver.Take(payload);
                }
            }
        });
        return "";
    }

    protected override async Task PublishAsync(byte[] payload)
    {
        using var content = new ByteArrayContent(payload);
        using var response = await Client.PostAsync(_entries, content);
        if (!response.IsSuccessStatusCode)
        {
            throw new BenchmarkException(await response.Content.ReadAsStringAsync());
        }
    }

    private static byte[]? PayloadOf(string eventType, ReadOnlySpan<byte> data)
    {
        var json = new Utf8JsonReader(eventType == "payload" ? data : "{}"u8);
        while (json.Read())
        {
            // Samples are noise, which is never valid UTF-8.
            if (json.TokenType == JsonTokenType.PropertyName && json.ValueTextEquals("base64"u8))
            {
                json.Read();
                return json.GetBytesFromBase64();
            }
        }

        return null;
    }
}
