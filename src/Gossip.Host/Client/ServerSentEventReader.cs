using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>Reads one of the API's streams, item by item.</summary>
internal static class ServerSentEventReader
{
    /// <summary>
    /// Reads the items after a cursor, if one is given, until the node ends the stream.
    /// </summary>
    /// <exception cref="CommandException">Refused, or the connection was lost.</exception>
    public static IAsyncEnumerable<T> ReadAsync<T>(
        this NodeClient node, string path, string? after, JsonTypeInfo<T> type,
        CancellationToken stop) => node.ReadAsync(Request(path, after), type, stop);

    /// <summary>Reads the items that answer a request, until the node ends the stream.</summary>
    /// <exception cref="CommandException">Refused, or the connection was lost.</exception>
    public static IAsyncEnumerable<T> ReadAsync<T>(
        this NodeClient node, HttpRequestMessage request, JsonTypeInfo<T> type,
        CancellationToken stop) =>
        node.ReadEventsAsync(request, type, stop).Select(item => item.Data);

    /// <summary>The request for a stream, which resumes after an event if one is given.</summary>
    public static HttpRequestMessage Request(string path, string? after)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, path);
        if (after is not null)
        {
            request.Headers.Add("Last-Event-ID", after);
        }

        return request;
    }

    /// <summary>Reads the items with the names and ids of their events.</summary>
    /// <exception cref="CommandException">Refused, or the connection was lost.</exception>
    public static async IAsyncEnumerable<SseItem<T>> ReadEventsAsync<T>(
        this NodeClient node, HttpRequestMessage request, JsonTypeInfo<T> type,
        [EnumeratorCancellation] CancellationToken stop)
    {
        using var sent = request;
        using var response = await node.OpenAsync(request, stop);
        if (!response.IsSuccessStatusCode)
        {
            throw NodeClient.Refused(
                (int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(stop));
        }

        await using var body = await response.Content.ReadAsStreamAsync(stop);
        await using var watched = new SilenceLimitedStream(body, NodeClient.SilenceMax, node.Time);
        var parser = SseParser.Create(watched, (kind, data) => kind == "error"
            ? throw NodeClient.Refused(StatusCodes.Status409Conflict, data)
            : kind is StreamEvents.Start or StreamEvents.CaughtUp ? default!
            : JsonSerializer.Deserialize(data, type)!);
        await using var items = parser.EnumerateAsync(stop).GetAsyncEnumerator(stop);
        while (await MoveNextAsync(node, items))
        {
            yield return items.Current;
        }
    }

    private static async ValueTask<bool> MoveNextAsync<T>(
        NodeClient node, IAsyncEnumerator<SseItem<T>> items)
    {
        try
        {
            return await items.MoveNextAsync();
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            throw node.Unreachable(e);
        }
    }
}
