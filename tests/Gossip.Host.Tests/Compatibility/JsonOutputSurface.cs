using System.Text;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Host.Tests.Api;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Runs the calls of json-calls.txt against a node and lists the fields of their output. This
/// covers JSON that is built without a type, and ties each route and command to its type. Arrays
/// are left to <see cref="JsonTypeSurface"/>, because their contents can depend on timing.
/// </summary>
internal static class JsonOutputSurface
{
    public static async Task<IEnumerable<string>> ListAsync()
    {
        var folder = Directory.CreateTempSubdirectory("gossip-surface-").FullName;
        try
        {
            await using var rig = await ApiRig.StartAsync(new());
            var values = await PrepareAsync(rig, folder);
            var client = rig.Client();
            var items = new List<string>();
            foreach (var call in File.ReadLines(Fixtures.PathOf("json-calls.txt"))
                .Where(line => line is [not '#', ..]))
            {
                string[] words = [.. call.Split(' ').Select(word => values.Aggregate(
                    word, (text, v) => text.Replace(v.Key, v.Value, StringComparison.Ordinal)))];
                items.AddRange((await RunAsync(client, words))
                    .SelectMany(json => FieldsOf(JsonNode.Parse(json)))
                    .Select(field => $"{call} -> {field}"));
            }

            return items;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Creates what the calls refer to, and returns the values of placeholders.</summary>
    private static async Task<Dictionary<string, string>> PrepareAsync(ApiRig rig, string folder)
    {
        var stored = await GossipNode.StartAsync(
            new() { DataDirectory = Path.Combine(folder, "data"), Listen = null, Cluster = false },
            NullLoggerFactory.Instance, TimeProvider.System, default);
        await stored.DisposeAsync();
        await File.WriteAllTextAsync(Path.Combine(folder, "input.txt"), "hello\n");
        await File.WriteAllTextAsync(Path.Combine(folder, "empty.txt"), "");
        await File.WriteAllTextAsync(Path.Combine(folder, "node.conf"), "gossip.push = on\n");
        var receipt = await rig.Node.PublishAsync(new("news"), "hello"u8.ToArray(), default);
        await rig.Node.StartResponderAsync<string, string>(
            "news", (request, _) => Task.FromResult(request.Value));
        using var peer = P256Signer.Generate();
        return new()
        {
            ["$API"] = rig.Server.Address,
            ["$DIR"] = folder,
            ["$ENTRY"] = $"{receipt.Entry}",
            ["$PEER"] = $"{peer.Self}",
            ["$SELF"] = $"{rig.Node.Did}",
        };
    }

    private static async Task<string[]> RunAsync(HttpClient client, string[] words)
    {
        switch (words)
        {
            case ["gossip", .. var arguments]:
                var (_, output, error) = await InProcess.RunAsync([.. arguments, "--json"]);
                return [.. (output + error).Split('\n').Where(line => line.StartsWith('{'))];
            case ["read", var file]:
                return [await File.ReadAllTextAsync(file)];
            default:
                return [await RequestAsync(client, words)];
        }
    }

    /// <summary>Returns the response body, or the data of the first server-sent event.</summary>
    private static async Task<string> RequestAsync(HttpClient client, string[] words)
    {
        using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
        using var request = new HttpRequestMessage(new(words[0]), words[1]);
        if (words is [_, _, var body, ..])
        {
            request.Content = new StringContent(
                body, Encoding.UTF8, words.ElementAtOrDefault(3) ?? "application/json");
        }

        using var response = await client.SendAsync(
            request, HttpCompletionOption.ResponseHeadersRead, deadline.Token);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        while (await reader.ReadLineAsync(deadline.Token) is { } line)
        {
            if (line.StartsWith('{') || line.StartsWith("data: ", StringComparison.Ordinal))
            {
                return line[line.IndexOf('{', StringComparison.Ordinal)..];
            }
        }

        return "{}";
    }

    private static IEnumerable<string> FieldsOf(JsonNode? json) =>
        (json as JsonObject ?? []).SelectMany(field =>
            FieldsOf(field.Value).Select(inner => $"{field.Key}.{inner}").Prepend(field.Key));
}
