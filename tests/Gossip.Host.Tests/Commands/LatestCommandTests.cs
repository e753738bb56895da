using System.Net.ServerSentEvents;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>Checks latest values in the commands and over HTTP.</summary>
[Row("G30")]
[Slow]
public sealed class LatestCommandTests : IAsyncLifetime
{
    private const string Values = "/topics/prices/latest/values";

    private ApiRig _rig = null!;

    public async Task InitializeAsync() => _rig = await ApiRig.StartAsync(new());

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData("apple")]
    [InlineData("a/b %2F?#+é")]
    public async Task Get_prints_only_the_newest_value_and_fails_after_a_deletion(string key)
    {
        await RunAsync("put", "prices", key, "1");
        await RunAsync("put", "prices", key, "2", "--ttl", "1d");
        await RunAsync("put", "prices", key, "measured earlier", "--at", "5");

        Assert.Equal("2\n", await RunAsync("get", "prices", key));
        var values = await _rig.Node.OpenLatestAsync<string>("prices");
        Assert.NotNull((await values.GetAsync(key))!.Expires);
        await RunAsync("delete", "prices", key);
        var (code, output, _) = await TryAsync("get", "prices", key);
        Assert.Equal((ExitCode.Failed, ""), (code, output));
    }

    [Fact]
    public async Task List_prints_one_line_for_each_key_of_all_pages()
    {
        var values = await _rig.Node.OpenLatestAsync<string>("prices");
        string[] keys = [.. Enumerable.Range(1000, 1001).Select(i => $"k{i}")];
        await values.WriteAsync(keys.Append("other").Select(key => LatestWrite.Put(key, "a\nb")));

        Assert.Equal(
            string.Concat(keys.Select(key => $"{key}\ta\\x0ab\n")),
            await RunAsync("list", "prices", "k", "--wait"));
    }

    [Fact]
    public async Task A_page_of_large_binary_values_ends_early()
    {
        var values = await _rig.Node.OpenLatestAsync("prices");
        var large = Enumerable.Repeat((byte)0xff, 256 * 1024).ToArray();
        await values.WriteAsync("abcde".Select(key => LatestWrite.Put($"{key}", large)));

        var page = await _rig.Client().GetFromJsonAsync<JsonElement>(Values);

        Assert.Equal("d", page.GetProperty("next").GetString());
        var last = page.GetProperty("values")[3];
        Assert.Equal(large, last.GetProperty("base64").GetBytesFromBase64());
    }

    [Fact]
    public async Task A_watcher_gets_the_current_value_and_then_its_deletion()
    {
        await RunAsync("put", "prices", "apple", "1");
        await RunAsync("put", "prices", "pear", "2");
        Assert.Equal("put\tpear\t2\n", await RunAsync("watch", "prices", "p", "--count", "1"));

        await using var body =
            await _rig.Client().GetStreamAsync("/topics/prices/latest/watch?prefix=p");
        await using var events = SseParser.Create(body).EnumerateAsync().GetAsyncEnumerator();
        await events.MoveNextAsync();
        await RunAsync("delete", "prices", "pear");
        await events.MoveNextAsync();

        Assert.Equal("""{"key":"pear","current":null,"initial":false}""", events.Current.Data);
    }

    [Fact]
    public async Task Only_force_turns_a_topic_of_ordinary_messages_into_latest_values()
    {
        await _rig.Node.PublishAsync("prices", "an order");

        Assert.Equal((409, "latest-not-enabled"), await SendAsync(HttpMethod.Get, Values));
        Assert.Equal((409, "latest-not-enabled"), await SendAsync(HttpMethod.Put, $"{Values}/k"));
        Assert.Contains("enable prices --force", (await TryAsync("put", "prices", "k", "v")).Error);
        Assert.Empty(_rig.Node.LatestTopics);

        await RunAsync("enable", "prices", "--force");
        await RunAsync("put", "prices", "k", "v");
        await RunAsync("snapshot", "prices", "--accept-gap");
        var status = JsonElement.Parse(await RunAsync("status", "prices", "--json"));
        Assert.Equal(1, status.GetProperty("keys").GetInt32());
        Assert.Equal(1, status.GetProperty("snapshots").GetInt32());
    }

    [Fact]
    public async Task A_write_reports_invalid_input_and_missing_peers()
    {
        await RunAsync("enable", "prices");

        Assert.Equal((400, "latest-key-invalid"), await PutAsync(new('k', 1025)));
        Assert.Equal((400, "latest-version-invalid"), await PutAsync("k?version=-1"));
        Assert.Equal((400, "ttl-invalid"), await PutAsync("k?ttl=30"));
        Assert.Equal((400, "ttl-invalid"), await PutAsync("k?ttl=0s"));
        Assert.Equal((504, "acks-missing"), await PutAsync("k?acks=1&acks-timeout=10ms"));
        Assert.Equal("k\t\n", await RunAsync("list", "prices"));

        Task<(int, string)> PutAsync(string rest) => SendAsync(HttpMethod.Put, $"{Values}/{rest}");
    }

    [Fact]
    [Row("G54")]
    public async Task A_new_node_answers_after_its_first_catch_up_unless_told_not_to_wait()
    {
        await _rig.DisposeAsync();
        _rig = await ApiRig.StartAsync(new(), with: options => options with
        {
            Bootstrap = [Ports.FindAddress()],
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromHours(1) },
        });
        await RunAsync("enable", "prices", "--force");
        var waiting = RunAsync("get", "prices", "apple");
        Assert.Equal(1, (await TryAsync("get", "prices", "apple", "--wait", "false")).Code);

        await using var holder = await ApiRig.StartAsync(new(), listen: "127.0.0.1:0");
        await (await holder.Node.OpenLatestAsync<string>("prices")).PutAsync("apple", "1");
        _rig.Node.Discover(holder.Node.Address!);

        Assert.Equal("1\n", await waiting);
    }

    private async Task<(int, string)> SendAsync(HttpMethod method, string path)
    {
        using var response = await _rig.Client().SendAsync(new(method, path));
        return await ApiAnswer.ReadAsync(response);
    }

    private async Task<(int Code, string Output, string Error)> TryAsync(params string[] command) =>
        await InProcess.RunAsync(["latest", .. command, "--api", _rig.Server.Address]);

    private async Task<string> RunAsync(params string[] command)
    {
        var (code, output, error) = await TryAsync(command);
        Assert.True(code == ExitCode.Done, error);
        return output;
    }
}
