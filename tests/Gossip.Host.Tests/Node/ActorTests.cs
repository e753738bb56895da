using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary>Topic actors of somebody's own assembly, in the real process.</summary>
[Slow]
public sealed class ActorTests : IDisposable
{
    private static readonly string Assembly =
        Path.Combine(AppContext.BaseDirectory, "Gossip.Samples.Actors.dll");

    private readonly string _data =
        Directory.CreateTempSubdirectory("gossip-actor-tests-").FullName;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    [Row("G1")]
    public async Task State_is_back_after_SIGKILL_and_nothing_is_published_twice()
    {
        using (var node = await StartAsync("WordCount@words"))
        {
            await PublishAsync("one two");
            await PublishAsync("three");
            Assert.Equal(["2", "3"], await TailAsync("counts", 2));
            await node.KillAsync();
        }

        using var again = await StartAsync("WordCount@words");
        await PublishAsync("four five six");

        // A total of 6 needs the words of before; a replay that published again would show 2 first.
        Assert.Equal(["2", "3", "6"], await TailAsync("counts", 3));
    }

    [Fact]
    [Row("G1")]
    public async Task A_parked_actor_says_why_and_goes_on_without_the_entry()
    {
        using var node = await StartAsync("Taster");
        await PublishAsync("sweet");
        await PublishAsync("poison");
        await PublishAsync("sour");
        await ParkedAsync();

        var (code, list, _) = await InProcess.RunAsync("actor", "list", "--data", _data);
        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("news/Taster is parked at position 2 after 3 failures: "
            + "InvalidOperationException: this is poison", list, StringComparison.Ordinal);
        Assert.Contains($"gossip actor resume news Taster --data {_data} --skip", list,
            StringComparison.Ordinal);
        Assert.Contains("next retry", list, StringComparison.Ordinal);
        var (_, status, _) = await InProcess.RunAsync("status", "--data", _data);
        Assert.Contains($"\nversion  {ApiNames.Version}\n", status, StringComparison.Ordinal);
        Assert.Contains("actor    news/Taster parked, lag 2", status, StringComparison.Ordinal);

        var (resumed, text, _) = await InProcess.RunAsync(
            "actor", "resume", "news", "Taster", "--skip", "--data", _data);
        Assert.Equal(ExitCode.Done, resumed);
        Assert.Equal("news/Taster continues without position 2\n", text);
        await UntilAsync(actor => actor.GetProperty("position").GetInt64() == 3);
    }

    [Theory]
    [Row("G1")]
    [InlineData(null, 4, "all 4 messages of the entry at position 7")]
    [InlineData(2, 1, "the message with index 2 at position 7")]
    public void A_skip_says_what_it_leaves_out(int? index, int messages, string expected)
    {
        var status = new Actors.TopicActorStatus(
            new("news"), "sum", Actors.TopicActorState.Parked, 6, 1, 3, 7, "oops", [])
        {
            ParkedAtIndex = index,
            MessagesToSkip = messages,
        };

        Assert.Equal(
            $"news/sum continues without {expected}",
            ActorCommand.DescribeSkip(ResponseMapper.Shape(status)));
    }

    [Fact]
    [Row("G1")]
    public async Task What_was_skipped_stays_skipped_after_SIGKILL()
    {
        using (var node = await StartAsync("Taster"))
        {
            await PublishAsync("poison");
            await ParkedAsync();
            await InProcess.RunAsync(
                "actor", "resume", "news", "Taster", "--skip", "--data", _data);
            await UntilAsync(actor => actor.GetProperty("position").GetInt64() == 1);
            await node.KillAsync();
        }

        using var again = await StartAsync("Taster");
        await PublishAsync("sweet");
        await UntilAsync(actor => actor.GetProperty("position").GetInt64() == 2
            && actor.GetProperty("state").GetString() == "running");
    }

    [Fact]
    [Row("G1")]
    public async Task An_actor_that_is_tried_again_parks_again_and_its_topic_goes_on()
    {
        using var node = await StartAsync("Taster");
        await PublishAsync("poison");
        await ParkedAsync();
        var events = GossipProcess.Start("events", "--json", "--data", _data);
        try
        {
            await PublishUntilSeenAsync(events);
            await InProcess.RunAsync("actor", "resume", "news", "Taster", "--data", _data);

            using var parked = await EventAsync(events, "actor-parked");
            Assert.Equal(1, parked.RootElement.GetProperty("position").GetInt64());
            Assert.Equal("Taster", parked.RootElement.GetProperty("actor").GetString());
            Assert.Equal("this is poison", parked.RootElement.GetProperty("error").GetString());
            Assert.Equal(["poison"], await TailAsync("news", 1));
        }
        finally
        {
            events.Dispose();
        }
    }

    [Fact]
    [Row("G1")]
    public async Task An_actor_that_cannot_be_made_is_parked_without_an_entry_to_skip()
    {
        using var node = await GossipProcess.StartNodeAsync(_data, "--actor",
            $"news={typeof(ActorTests).Assembly.Location}:{typeof(StillbornActor).FullName}@born");
        await ParkedAsync();

        var (_, list, _) = await InProcess.RunAsync("actor", "list", "--data", _data);
        Assert.Contains("news/born is parked at startup after 3 failures: "
            + "InvalidOperationException: not me", list, StringComparison.Ordinal);
        Assert.DoesNotContain("--skip", list, StringComparison.Ordinal);
        var (code, _, error) = await InProcess.RunAsync(
            "actor", "resume", "news", "born", "--skip", "--json", "--data", _data);
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("\"error\":\"actor-nothing-to-skip\"", error, StringComparison.Ordinal);
    }

    [Theory]
    [Row("F8")]
    [InlineData("Taster", "actor-not-parked")]
    [InlineData("Nobody", "actor-unknown")]
    public async Task Only_a_parked_actor_is_resumed(string name, string code)
    {
        using var node = await StartAsync("Taster");
        var (exit, _, error) = await InProcess.RunAsync(
            "actor", "resume", "news", name, "--json", "--data", _data);
        Assert.Equal(ExitCode.Refused, exit);
        Assert.Contains($"\"error\":\"{code}\"", error, StringComparison.Ordinal);
    }

    [Theory]
    [Row("F8")]
    [InlineData("news", "Use TOPIC=ASSEMBLY.dll:Namespace.Type[@NAME]")]
    [InlineData("ne ws=a.dll:B", "A topic name can contain only")]
    [InlineData("news=nowhere.dll:B", "nowhere.dll does not exist")]
    [InlineData("news={0}:B",
        "has no type 'B'. Its topic actors are: Gossip.Samples.Actors.Taster, ")]
    [InlineData("news={1}:Gossip.Host.Tests.Node.NoActor", "does not extend")]
    [InlineData("news={1}:Gossip.Host.Tests.Node.NeedyActor", "no public parameterless")]
    [InlineData("news={1}:Gossip.Host.Tests.Node.AbstractActor", "is abstract or generic")]
    [InlineData("news={2}:B", "is not a .NET assembly")]
    [InlineData("news={0}:Gossip.Samples.Actors.Taster@a/b", "actor's name must have 1 to 64")]
    public async Task What_cannot_be_an_actor_is_refused_before_the_node_runs(
        string source, string expected)
    {
        var text = source
            .Replace("{0}", Assembly, StringComparison.Ordinal)
            .Replace("{1}", typeof(ActorTests).Assembly.Location, StringComparison.Ordinal)
            .Replace("{2}", Path.Combine(AppContext.BaseDirectory, "gossip.deps.json"),
                StringComparison.Ordinal);
        var (code, output, error) = await GossipProcess.RunAsync(
            "seed", "--memory", "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0", "--actor", text);
        Assert.Equal(ExitCode.Usage, code);
        Assert.Empty(output);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Skipping_a_snapshot_says_that_the_state_is_discarded()
    {
        UnpackStoreOf228347b();
        using var node = await GossipProcess.StartNodeAsync(
            _data, "--network", "fixture", "--actor",
            $"numbers={Assembly}:Gossip.Samples.Actors.Taster@sum");
        await ParkedAsync();

        var (_, text, _) = await InProcess.RunAsync(
            "actor", "resume", "numbers", "sum", "--skip", "--data", _data);

        Assert.Equal(
            "numbers/sum discards its saved state and starts again from the oldest remaining "
            + "entry\n",
            text);
    }

    /// <summary>Puts the store and the assembly of the fixture into the data directory.</summary>
    private void UnpackStoreOf228347b()
    {
        using var packed = File.OpenRead(
            Path.Combine(SourceTree.Root, "tests/Gossip.Tests/Releases/228347b/sqlite.tar.gz"));
        using var archive = new GZipStream(packed, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _data, overwriteFiles: false);
        foreach (var file in Directory.GetFiles(Path.Combine(_data, "data")))
        {
            File.Move(file, Path.Combine(_data, Path.GetFileName(file)));
        }
    }

    private Task<GossipProcess> StartAsync(string type) => GossipProcess.StartNodeAsync(
        _data, "--topic", "counts", "--actor", $"news={Assembly}:Gossip.Samples.Actors.{type}");

    private async Task PublishAsync(string line)
    {
        var (code, _, error) = await InProcess.RunAsync(
            "publish", "news", "--message", line, "--data", _data);
        Assert.True(code == ExitCode.Done, error);
    }

    private async Task<string[]> TailAsync(string topic, int count)
    {
        var (_, output, _) = await GossipProcess.RunAsync(
            "tail", topic, "--count", $"{count}", "--data", _data);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private Task ParkedAsync() =>
        UntilAsync(actor => actor.GetProperty("state").GetString() == "parked");

    /// <summary>Asks the node until its one actor stands as it should.</summary>
    private async Task UntilAsync(Func<JsonElement, bool> isSo)
    {
        using var late = new CancellationTokenSource(GossipProcess.Deadline, TimeProvider.System);
        using var http = new HttpClient();
        var api = (await File.ReadAllTextAsync(Path.Combine(_data, "api.address"))).Trim();
        while (true)
        {
            using var list = JsonDocument.Parse(
                await http.GetStringAsync($"{api}/actors", late.Token));
            if (isSo(Assert.Single(list.RootElement.GetProperty("actors").EnumerateArray())))
            {
                return;
            }
        }
    }

    /// <summary>Events are told from now on: once one is seen, none is missed.</summary>
    private async Task PublishUntilSeenAsync(GossipProcess events)
    {
        var first = events.ReadLineAsync();
        while (!first.IsCompleted)
        {
            await PublishAsync("seen");
            await Task.WhenAny(first.WaitAsync(TimeSpan.FromSeconds(0.2), TimeProvider.System));
        }

        Assert.Contains("\"event\":\"created\"", await first, StringComparison.Ordinal);
    }

    private static async Task<JsonDocument> EventAsync(GossipProcess events, string name)
    {
        while (true)
        {
            var happened = JsonDocument.Parse((await events.ReadLineAsync())!);
            if (happened.RootElement.GetProperty("event").GetString() == name)
            {
                return happened;
            }
        }
    }
}
