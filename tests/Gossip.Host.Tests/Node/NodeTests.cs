using System.Text;
using System.Text.Json;
using Gossip.Host.Contracts;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary>The real executable: a node in its own process, as people use it.</summary>
[Slow]
public sealed class NodeTests : IDisposable
{
    private readonly string _data =
        Directory.CreateTempSubdirectory("gossip-host-tests-").FullName;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public async Task What_is_published_is_read_and_SIGTERM_ends_in_order()
    {
        using var node = await GossipProcess.StartNodeAsync(_data);

        var (published, output, note) = await GossipProcess.RunAsync(
            "one\n\ntwo", ["publish", "a/b", "--data", _data, "--json"]);
        var (_, lines, _) = await GossipProcess.RunAsync(
            "tail", "a/b", "--no-follow", "--api", node.Api);

        Assert.Equal(ExitCode.Done, published);
        Assert.Contains("\"payloads\":3,", output, StringComparison.Ordinal);
        Assert.Contains("joined topic 'a/b'", note, StringComparison.Ordinal);
        Assert.Equal("one\n\ntwo\n", lines);
        Assert.Equal(ExitCode.Done, await node.TerminateAsync());
        Assert.False(File.Exists(Path.Combine(_data, "api.address")));
    }

    [Fact]
    public async Task A_node_whose_data_directory_was_removed_says_so_everywhere()
    {
        var (data, log) = (Path.Combine(_data, "data"), new Upgrade.CapturedLog());
        using var node = await GossipProcess.StartReadyAsync(
            log, "seed", "--data", data, "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0",
            "--topic", "news", "--json");
        using var http = new HttpClient { BaseAddress = new(node.Api) };
        using var body = new StringContent("lost");

        // The node could otherwise create a file in the directory while it is being deleted.
        var removed = Path.Combine(_data, "removed");
        Directory.Move(data, removed);
        Directory.Delete(removed, recursive: true);

        using var published = await http.PostAsync("/topics/news/entries", body);
        using var ready = await http.GetAsync("/readyz");
        var (verified, _, error) = await InProcess.RunAsync("verify", "--api", node.Api);

        Assert.Equal((500, "store-io"), await ApiAnswer.ReadAsync(published));
        Assert.Equal(503, (int)ready.StatusCode);
        Assert.Matches("was removed", await ready.Content.ReadAsStringAsync());
        Assert.Equal(ExitCode.Refused, verified);
        Assert.Matches("was removed", error);
        Assert.Equal(ExitCode.Failed, await node.TerminateAsync());
        Assert.NotEmpty(log.LinesWith("was removed"));
    }

    /// <summary>What a closing terminal sends, and systemd after SIGTERM.</summary>
    [Theory]
    [InlineData("HUP", "HUP")]
    [InlineData("TERM", "HUP")]
    public async Task SIGHUP_ends_in_order(string first, string second)
    {
        using var node = await GossipProcess.StartNodeAsync(_data);
        Assert.Equal(ExitCode.Done, await node.TerminateAsync(first, second));
        Assert.False(File.Exists(Path.Combine(_data, "api.address")));
    }

    [Theory]
    [InlineData("USR1")]
    [InlineData("USR2")]
    public async Task A_signal_that_scripts_send_to_Mosquitto_is_ignored(string signal)
    {
        using var node = await GossipProcess.StartNodeAsync(_data);

        await node.SignalAsync(signal);

        Assert.Equal(node.Did, await DidAsync(node));
        Assert.Equal(ExitCode.Done, await node.TerminateAsync());
    }

    [Fact]
    public async Task Entries_and_identity_survive_a_restart()
    {
        string did;
        using (var node = await GossipProcess.StartNodeAsync(_data))
        {
            await GossipProcess.RunAsync("kept", ["publish", "news", "--api", node.Api]);
            did = await DidAsync(node);
            Assert.Equal(ExitCode.Done, await node.TerminateAsync());
        }

        using var again = await GossipProcess.StartNodeAsync(_data);
        var (_, lines, _) = await InProcess.RunAsync(
            "tail", "news", "--no-follow", "--api", again.Api);

        Assert.Equal("kept\n", lines);
        Assert.Equal(did, await DidAsync(again));
    }

    /// <summary>A tail waits for an unreachable node, but ends at any other error.</summary>
    [Fact]
    public async Task A_node_that_has_not_yet_written_its_address_is_unreachable()
    {
        await File.WriteAllTextAsync(Path.Combine(_data, "api.address"), "");

        var (code, _, error) = await InProcess.RunAsync("status", "--data", _data);

        Assert.Contains("No node is running on", error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Unreachable, code);
    }

    [Fact]
    public async Task A_tail_resumes_when_the_node_comes_back()
    {
        var node = await GossipProcess.StartNodeAsync(_data);
        try
        {
            await GossipProcess.RunAsync("one", ["publish", "news", "--data", _data]);
            using var tail = GossipProcess.Start(
                "tail", "news", "--data", _data, "--count", "2");
            Assert.Equal("one", await tail.ReadLineAsync());

            await node.TerminateAsync();
            node.Dispose();
            node = await GossipProcess.StartNodeAsync(_data);
            await GossipProcess.RunAsync("two", ["publish", "news", "--data", _data]);

            Assert.Equal("two", await tail.ReadLineAsync());
            Assert.Null(await tail.ReadLineAsync());
        }
        finally
        {
            node.Dispose();
        }
    }

    [Fact]
    public async Task A_stream_resumes_after_the_last_event_it_gave()
    {
        using var node = await GossipProcess.StartNodeAsync(_data);
        await GossipProcess.RunAsync("a\nb\nc", ["publish", "news", "--api", node.Api]);
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(
            HttpMethod.Get, $"{node.Api}/topics/news/stream?after=1");
        request.Headers.Add("Last-Event-ID", "1.0");
        using var response = await http.SendAsync(
            request, HttpCompletionOption.ResponseHeadersRead).WaitAsync(GossipProcess.Deadline);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());

        var ids = new List<string>();
        while (await reader.ReadLineAsync().WaitAsync(GossipProcess.Deadline) is { } line
            && !line.StartsWith("data: ", StringComparison.Ordinal))
        {
            ids.AddRange(line.StartsWith("id: ", StringComparison.Ordinal) ? [line] : []);
        }

        // The stream begins with the id from which it resumes, which has no data.
        Assert.Equal(["id: 1.0", "id: 1.1"], ids);
    }

    [Fact]
    public async Task A_line_that_is_too_long_is_named_after_those_before_it_are_published()
    {
        using var node = await GossipProcess.StartNodeAsync(_data);

        // The line is longer than a pipe's buffer and the limit together, so the command always
        // exits while its input is still being written.
        var (code, _, error) = await GossipProcess.RunAsync(
            $"one\ntwo\n{new string('x', 3_000_000)}\n", ["publish", "news", "--api", node.Api]);
        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("Line 3 has more than 921600 bytes", error, StringComparison.Ordinal);
        Assert.Contains("acknowledged 2 messages", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_whole_payload_keeps_its_bytes_and_its_content_type()
    {
        using var node = await GossipProcess.StartNodeAsync(_data, "--topic", "news");
        using var http = new HttpClient();
        using var content = new ByteArrayContent([0x79, 0xff, 0x0a]);
        content.Headers.ContentType = new("application/octet-stream");
        await http.PostAsync($"{node.Api}/topics/news/entries", content);

        var page = await http.GetStringAsync($"{node.Api}/topics/news/entries");

        Assert.Contains(
            "{\"base64\":\"ef8K\",\"headers\":{\"content-type\":\"application/octet-stream\"}}",
            page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_node_on_one_data_directory_is_refused()
    {
        using var node = await GossipProcess.StartNodeAsync(_data);
        var (code, _, error) = await GossipProcess.RunAsync(
            "member", "--data", _data, "--api", "127.0.0.1:0");
        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains(_data, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_taken_API_address_is_refused_and_named()
    {
        using var node = await GossipProcess.StartNodeAsync(_data);
        var address = node.Api["http://".Length..];
        var (code, _, error) = await GossipProcess.RunAsync(
            "seed", "--memory", "--listen", "127.0.0.1:0", "--api", address);
        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains(address, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_file_that_is_none_is_refused()
    {
        var key = Path.Combine(_data, "node.key");
        await File.WriteAllTextAsync(key, "this is no key");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(key, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        var (code, _, error) = await GossipProcess.RunAsync(
            "member", "--data", _data, "--api", "127.0.0.1:0");
        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains(key, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_configuration_ends_before_the_node_starts()
    {
        var file = Path.Combine(_data, "node.conf");
        await File.WriteAllTextAsync(file, "gossip.netwrok = x");
        var (code, output, error) = await GossipProcess.RunAsync("member", "--config", file);
        Assert.Equal(ExitCode.Usage, code);
        Assert.Empty(output);
        Assert.Contains($"{file}:1:1: Unknown setting", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_topics_peers_and_sync_answer_as_JSON()
    {
        using var node = await GossipProcess.StartNodeAsync(_data, "--topic", "news");
        foreach (var (command, key, expected) in new[]
        {
            ("status", "did", ExitCode.Done),
            ("topics", "topics", ExitCode.Done),
            ("peers", "peers", ExitCode.Done),
            ("sync", "results", ExitCode.Failed),
        })
        {
            var (code, output, _) = await GossipProcess.RunAsync(
                command, "--json", "--api", node.Api);
            using var json = JsonDocument.Parse(Encoding.UTF8.GetBytes(output));
            Assert.True(json.RootElement.TryGetProperty(key, out _), $"{command}: {output}");
            Assert.Equal(expected, code);
        }
    }

    [Fact]
    public async Task A_key_is_made_once_and_names_the_node()
    {
        var (none, _, hint) = await GossipProcess.RunAsync("key", "--data", _data);
        var (_, made, _) = await GossipProcess.RunAsync("key", "new", "--data", _data);
        var (found, did, _) = await GossipProcess.RunAsync("key", "--data", _data);
        using var node = await GossipProcess.StartNodeAsync(_data);

        Assert.Equal(ExitCode.Failed, none);
        Assert.Contains("gossip key new", hint, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Done, found);
        Assert.Equal(made, did);
        Assert.Equal(did.Trim(), await DidAsync(node));
    }

    [Fact]
    public async Task A_demo_converges_without_loss_and_prints_nothing_but_its_result()
    {
        var (code, output, error) = await GossipProcess.RunAsync("demo", "--json");
        using var report = JsonDocument.Parse(output);
        Assert.True(code == ExitCode.Done, output + error);
        Assert.Contains("waiting for the seed node to start", error, StringComparison.Ordinal);
        Assert.DoesNotContain("  0 of ", error, StringComparison.Ordinal);
        Assert.Equal(
            ["converged", "nodes", "payloads", "lost", "duplicates", "seconds", "roots"],
            report.RootElement.EnumerateObject().Select(property => property.Name));
        Assert.Equal(1500, report.RootElement.GetProperty("payloads").GetInt32());
        Assert.Contains("partitioned all nodes", error, StringComparison.Ordinal);
    }

    private static async Task<string> DidAsync(GossipProcess node)
    {
        var (_, status, _) = await InProcess.RunAsync("status", "--json", "--api", node.Api);
        using var json = JsonDocument.Parse(status);
        return json.RootElement.GetProperty("did").GetString()!;
    }
}
