using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Gossip.Tests;

namespace Gossip.Host.Tests.Cursors;

/// <summary>Cursors and starts in the stream of a topic and in its pages.</summary>
[Row("G22")]
[Slow]
public sealed class CursorRouteTests(TwoNodes nodes) : IClassFixture<TwoNodes>, IDisposable
{
    private readonly HttpClient _http = new() { Timeout = GossipProcess.Deadline };

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task The_id_of_any_event_resumes_on_another_node()
    {
        var events = await StreamAsync(nodes.ApiOfA, "cursor=");
        Assert.Equal("start a1 a2 a3 b1 caught-up", Texts(events));

        string[] rests = ["b1 a1 a2 a3 ", "b1 a2 a3 ", "b1 a3 ", "b1 ", ""];
        foreach (var (cursor, rest) in events.Select(item => item.EventId).Zip(rests))
        {
            var expected = $"start {rest}caught-up";
            Assert.Equal(expected, Texts(await StreamAsync(nodes.ApiOfB, $"cursor={cursor}")));
            Assert.Equal(
                expected, Texts(await StreamAsync(nodes.ApiOfB, "cursor=&after=now", cursor)));
        }
    }

    [Fact]
    [Row("G57")]
    public async Task A_stream_without_parameters_resumes_on_another_node()
    {
        var events = await StreamAsync(nodes.ApiOfA, "");
        Assert.Equal("a1 a2 a3 b1 caught-up", Texts(events));

        var id = events[1].EventId;
        Assert.Equal("b1 a3 caught-up", Texts(await StreamAsync(nodes.ApiOfB, "", id)));
        Assert.Equal("b1 a3 caught-up", Texts(await StreamAsync(nodes.ApiOfB, $"after={id}")));
        Assert.Equal("a3 b1 caught-up", Texts(await StreamAsync(nodes.ApiOfA, "", "1.1")));
    }

    [Theory]
    [InlineData("", "0", "a1 a2 a3 b1 ")]
    [InlineData("after=now", "2", "")]
    [InlineData("after=1.0", "1.0", "a2 a3 b1 ")]
    [InlineData("after=1.7", "1.7", "b1 ")]
    [InlineData("last=2", "1.1", "a3 b1 ")]
    [InlineData("last=0", "2", "")]
    [InlineData("since=1h", "0", "a1 a2 a3 b1 ")]
    [InlineData("since=1767225600000", "0", "a1 a2 a3 b1 ")]
    [InlineData("since=2999-01-01T00:00:00%2B01:00", "2", "")]
    public async Task A_stream_begins_with_the_id_of_its_start(string query, string id, string rest)
    {
        using var response =
            await _http.GetAsync($"{nodes.ApiOfA}/topics/news/stream?follow=false&{query}");
        Assert.Equal(["no"], response.Headers.GetValues("X-Accel-Buffering"));
        var opening = (await response.Content.ReadAsStringAsync()).Split("\n\n");
        Assert.Equal($": from {id}", opening[0]);
        Assert.Equal(
            query.StartsWith("after=1", StringComparison.Ordinal), opening[1] == $"id: {id}");
        Assert.Equal($"{rest}caught-up", Texts(await StreamAsync(nodes.ApiOfA, query)));
        Assert.Equal(
            $"{rest}caught-up", Texts(await StreamAsync(nodes.ApiOfA, "", opening[1][4..])));

        var start = (await StreamAsync(nodes.ApiOfA, $"cursor=&{query}"))[0].EventId;
        Assert.Equal(
            $"start {rest}caught-up", Texts(await StreamAsync(nodes.ApiOfA, "cursor=", start)));
    }

    [Fact]
    public async Task Pages_continue_on_another_node_and_go_back_from_the_end()
    {
        var first = await PageAsync(nodes.ApiOfA, "cursor=&limit=1");
        var second = await PageAsync(nodes.ApiOfB, $"cursor={first.Cursor}");
        var third = await PageAsync(nodes.ApiOfA, $"cursor={second.Cursor}");
        Assert.Equal(["a1", "b1", ""], [first.Firsts, second.Firsts, third.Firsts]);
        Assert.Equal(second.Cursor, third.Cursor);

        Assert.Equal(("b1", second.Cursor), await PageAsync(nodes.ApiOfA, "last=1&cursor="));
        Assert.Equal(("a1 b1", null), await PageAsync(nodes.ApiOfA, "last=9"));
        Assert.Equal(("a1", null), await PageAsync(nodes.ApiOfA, "last=9&before=2"));
        Assert.Equal(("", null), await PageAsync(nodes.ApiOfA, "last=9&before=1"));
        Assert.Equal(("a1 b1", null), await PageAsync(nodes.ApiOfA, "since=2020-01-01"));
        Assert.Equal(("", null), await PageAsync(nodes.ApiOfA, "since=2999-01-01"));
    }

    [Theory]
    [InlineData("stream?cursor=17.0", 400, "cursor-invalid")]
    [InlineData("entries?cursor=AAAA", 400, "cursor-invalid")]
    [InlineData("stream?cursor=&after=99", 409, "position-ahead")]
    [InlineData("stream?after=1&last=1", 400, "query-invalid")]
    [InlineData("stream?since=10", 400, "query-invalid")]
    [InlineData("stream?since=-5m", 400, "query-invalid")]
    [InlineData("stream?last=-1", 400, "query-invalid")]
    [InlineData("stream?name=s&cursor=", 400, "query-invalid")]
    [InlineData("entries?last=1001", 400, "query-invalid")]
    [InlineData("entries?before=2", 400, "query-invalid")]
    public async Task An_invalid_start_is_refused(string query, int status, string code)
    {
        using var response = await _http.GetAsync($"{nodes.ApiOfA}/topics/news/{query}");

        Assert.Equal((status, code), await ApiAnswer.ReadAsync(response));
    }

    [Fact]
    public async Task A_node_that_is_starting_tells_an_EventSource_to_try_again()
    {
        await using var starting = await TwoNodes.ListenAsync(null);
        _http.DefaultRequestHeaders.Accept.ParseAdd("text/event-stream");

        var refusal = Assert.Single(await StreamAsync(starting.Address, "cursor="));

        Assert.Equal(("error", 1), (refusal.EventType, refusal.ReconnectionInterval?.Seconds));
        Assert.Equal("not-started", (string?)JsonNode.Parse(refusal.Data)!["error"]);
    }

    private static string Texts(List<SseItem<string>> events) => string.Join(' ', events.Select(
        item => (string?)JsonNode.Parse(item.Data)!["data"] ?? item.EventType));

    private async Task<List<SseItem<string>>> StreamAsync(
        string api, string query, string? lastId = null)
    {
        using var request = Gossip.Host.Client.ServerSentEventReader.Request(
            $"{api}/topics/news/stream?follow=false&{query}", lastId);
        using var response = await _http.SendAsync(request);
        var body = await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync();
        return await SseParser.Create(body).EnumerateAsync().ToListAsync();
    }

    /// <summary>Returns the first message of each entry, and the cursor of the page.</summary>
    private async Task<(string Firsts, string? Cursor)> PageAsync(string api, string query)
    {
        var page =
            JsonNode.Parse(await _http.GetStringAsync($"{api}/topics/news/entries?{query}"))!;
        var firsts = page["entries"]!.AsArray().Select(entry => entry!["payloads"]![0]!["data"]);
        return (string.Join(' ', firsts), (string?)page["cursor"]);
    }
}
