using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Http;
using Newtonsoft.Json;

namespace Api;

/// <summary>
/// Uses the client that GeneratedClientTests generates, and is compiled with it. The client throws
/// if a response lacks a field that the document requires.
/// </summary>
public static class ClientProgram
{
    private const string Topic = "eu/orders";

    public static async IAsyncEnumerable<string> RunAsync(string address)
    {
        using var http = new HttpClient();
        var client = new GossipClient(http) { BaseUrl = address };
        yield return $"joined {(await client.JoinTopicAsync(Topic)).Topic}";

        var body = new FileParameter(new MemoryStream("hello"u8.ToArray()), null, "text/plain");
        var receipt = (await client.PublishAsync(Topic, body, subject: "orders.placed"))
            .Receipts.Single();
        yield return $"published {receipt.Position}.{receipt.Index}";

        var page = await client.ReadEntriesAsync(Topic, after: "0", limit: 10);
        var payload = page.Entries.Single().Payloads.Single();
        yield return $"read {payload.Data} with the subject {payload.Headers["subject"]}";

        using var stream = await client.StreamMessagesAsync(Topic, name: "billing");
        using var reader = new StreamReader(stream.Stream);
        var fields = new Dictionary<string, string>();
        while (!fields.ContainsKey("data"))
        {
            var field = (await reader.ReadLineAsync()).Split(": ", 2);
            fields[field[0]] = field[^1];
        }

        var message = JsonConvert.DeserializeObject<StreamEvent>(fields["data"]);
        yield return $"streamed {message.Data}, {message.Index} of {message.Of}";

        var subscription = await client.PutSubscriptionAsync(
            Topic, "billing", body: new() { Position = fields["id"] });
        yield return $"acknowledged with a lag of {subscription.Lag}";
        yield return $"the node is {(await client.GetReadinessAsync()).Status}";

        var refusal = "not refused";
        try
        {
            await client.ReadEntriesAsync("nowhere");
        }
        catch (ApiException<ApiError> e)
        {
            refusal = $"refused with {e.StatusCode} {e.Result.Error}";
        }

        yield return refusal;
    }
}
