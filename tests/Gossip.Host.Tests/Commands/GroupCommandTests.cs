using System.Net;
using Gossip.Actors;
using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Host.Server;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Commands;

/// <summary>Checks <c>gossip group</c> and <c>gossip tail --group</c>.</summary>
[Slow]
public sealed class GroupCommandTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task A_tail_acknowledges_what_it_wrote_and_a_reset_brings_it_back()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await File.WriteAllTextAsync(_file, "a\nb\nc\n");
        await RunAsync(rig, "publish", "news", _file, "--partition-key", "k");
        string[] tail = ["tail", "news", "--group", "g"];

        var unwritable = await GossipCommand.RunAsync(
            [.. tail, "--api", rig.Server.Address], new(json => new(null, TextWriter.Null, json)));
        Assert.Equal(ExitCode.Failed, unwritable);
        Assert.Equal("a\nb\n", await RunAsync(rig, [.. tail, "--count", "2"]));
        Assert.Matches(
            "^{.*\"attempt\":1,.*\"data\":\"c\",\"headers\":{\"partition-key\":\"k\"},"
                + "\"idempotencyKey\":\"[0-9a-f]{64}:2\",\"topic\":\"news\"}\n$",
            await RunAsync(rig, [.. tail, "--no-follow", "--json"]));
        Assert.Matches(
            @"news +g +\d +0 +0 +0 +0 +0 +- +0 +0\n",
            await RunAsync(rig, "group", "list", "--wide"));

        await RunAsync(rig, "group", "reset", "news", "g", "1.0");
        Assert.Equal("b\nc\n", await RunAsync(rig, [.. tail, "--no-follow"]));
        Assert.Contains(
            "\"lag\":0,",
            await RunAsync(rig, "group", "reset", "news", "h", "1", "--create", "--json"));
        Assert.Equal(ExitCode.Usage, (await InProcess.RunAsync(
            [.. tail, "--name", "n", "--api", rig.Server.Address])).Code);
    }

    [Fact]
    public async Task Dead_letters_are_shown_until_they_are_sent_back()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var options = new ConsumerGroupOptions
        {
            WorkerName = "shop-0",
            MaxAttempts = 1,
            JoinTimeout = TimeSpan.Zero,
        };
        await using var worker = await rig.Node.Groups.JoinAsync("news", "g", options);
        await File.WriteAllTextAsync(_file, "poison\n");
        await RunAsync(rig, "publish", "news", _file);
        var id = await FailAsync("first\n\u001b[2J");
        string[] letters = ["group", "dead-letters", "news", "g"];

        var shown = await RunAsync(rig, letters);
        Assert.Contains($"{id}  first ", shown);
        Assert.DoesNotContain('\u001b', shown);
        Assert.Contains("\"data\":\"poison\"", await RunAsync(rig, [.. letters, "--json"]));
        Assert.Matches(
            @"news +g +1 +\d +0 +0 +1 +\d +\S+ +0 +0\n(.*\n)+shop-0 +working +64 ",
            await RunAsync(rig, "group", "show", "news", "g", "--wide"));

        Assert.Contains("sent back: 1", await RunAsync(rig, "group", "retry", "news", "g"));
        Assert.Equal(id, await FailAsync("second"));
        Assert.Matches("^.*  second\n$", await RunAsync(rig, letters));

        async Task<string> FailAsync(string error)
        {
            var fetched = Assert.Single(await worker.FetchAsync(1, GossipProcess.Deadline));
            await worker.RejectAsync([fetched.Token], error);
            await Cluster.UntilAsync(
                () => Task.FromResult(rig.Node.Groups.List() is [{ DeadLetters: 1, Lag: 0 }]),
                () => "there is no dead letter");
            return fetched.Message.Id;
        }
    }

    [Fact]
    [Row("G55")]
    public async Task The_commands_that_a_stuck_group_names_list_retry_and_give_up_its_message()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var id = (await rig.Node.PublishAsync("news", "bad"u8.ToArray(), new()
        {
            PartitionKey = "a\u001b[2J\nb",
            Headers = new Dictionary<string, string> { ["content-type"] = "text/x; type=placed" },
        })).Id;
        var hour = TimeSpan.FromHours(1);
        var options = new ConsumerGroupOptions
        {
            RetryDelay = hour,
            MaxRetryDelay = hour,
            StuckAfter = TimeSpan.FromSeconds(1),
            JoinTimeout = TimeSpan.Zero,
        };
        var worker = await JoinAsync();
        string[][] remedies = [];
        await UntilAsync(group => (remedies = CommandsIn(group.Problems)).Length == 3);
        var (list, retry, giveUp) = (remedies[0], remedies[1], remedies[2]);

        Assert.Matches(
            $@"^2\S+Z  {id}  type=placed  key=a\\x1b\[2J b  attempts=1  next=2\S+Z  IOEx.*\n$",
            await RunAsync(rig, list));
        Assert.Matches(@"FAILING\nnews .* 1\n", await RunAsync(rig, "group", "list"));
        Assert.Equal("the message's worker will retry it now\n", await RunAsync(rig, retry));
        await Cluster.UntilAsync(
            async () => (await RunAsync(rig, [.. list, "--json"])).Contains("\"attempts\":2,"),
            () => "there is no second attempt");

        await worker.DisposeAsync();
        await UntilAsync(group => group.Workers.Count == 0);
        Assert.StartsWith("no worker has the message", await RunAsync(rig, retry));
        Assert.StartsWith("the message is not a dead letter yet", await RunAsync(rig, giveUp));
        Assert.Contains("attempts=2  given up  IOException: ", await RunAsync(rig, list));
        Assert.Contains("failing-message-refused", await RefusalAsync(retry));
        await using var next = await JoinAsync();
        await UntilAsync(group => group is { DeadLetters: 1, FailingMessages: 0 });
        Assert.Contains("failing-message-unknown", await RefusalAsync(giveUp));

        Assert.Equal("dead letters sent back: 1\n", await RunAsync(rig, retry));
        await UntilAsync(group => group is { DeadLetters: 0, FailingMessages: 1 });
        Assert.Equal("the message is a dead letter now\n", await RunAsync(rig, giveUp));
        await RunAsync(rig, "group", "discard", "news", "g", id);
        Assert.Contains("neither as a dead letter nor as a failing", await RefusalAsync(retry));
        Assert.Equal(ExitCode.Usage, await CodeAsync(rig, ["give-up", "news", "g", "a&id=b"]));

        Task<ConsumerGroupWorker> JoinAsync() => rig.Node.Groups.JoinAsync<ReadOnlyMemory<byte>>(
            "news", "g", (_, _) => throw new IOException(), options);

        Task UntilAsync(Func<ConsumerGroupStatus, bool> condition) => Cluster.UntilAsync(
            () => Task.FromResult(rig.Node.Groups.Find("news", "g") is { } g && condition(g)),
            () => $"{rig.Node.Groups.Find("news", "g")}");

        async Task<string> RefusalAsync(string[] command)
        {
            var (code, _, error) =
                await InProcess.RunAsync([.. command, "--json", "--api", rig.Server.Address]);
            Assert.Equal(ExitCode.Refused, code);
            return error;
        }

        static string[][] CommandsIn(IEnumerable<string> problems) =>
        [
            .. from problem in problems
               from quoted in problem.Split('(', ')')
               where quoted.StartsWith("gossip ", StringComparison.Ordinal)
               select quoted.Split(' ')[1..],
        ];
    }

    [Fact]
    [Row("G58")]
    public async Task A_group_or_one_worker_is_paused_and_resumed_and_shown_as_a_notice()
    {
        await using var rig =
            await ApiRig.StartAsync(new(), with: o => o with { NodeName = "blue" });
        await rig.Node.PublishAsync("news", "a");
        var worker = await rig.Node.Groups.JoinAsync(
            "news", "g", new() { JoinTimeout = TimeSpan.Zero, StartPaused = true });
        string[] pause = ["group", "pause", "news", "g"], resume = ["group", "resume", "news", "g"];
        string[] blue = ["--worker", "blue"], api = ["--api", rig.Server.Address];

        Assert.Equal("paused group 'g' of 'news'\n", await RunAsync(rig, pause));
        Assert.Matches(@"\nblue +paused +0 ", await RunAsync(rig, "group", "show", "news", "g"));
        var status = await RunAsync(rig, "status");
        Assert.Matches(@"\nnotice .*gossip group resume news g \[group-paused\]", status);
        Assert.DoesNotContain("degraded", status);
        await RunAsync(rig, "bugreport", "--out", _file);
        var report = await File.ReadAllTextAsync(_file);
        Assert.Contains("group-paused", report);
        Assert.DoesNotContain("group resume", report);

        var (code, _, error) = await InProcess.RunAsync([.. resume, .. blue, .. api]);
        Assert.Equal(ExitCode.Done, code);
        Assert.Contains("The group is paused", error);
        Assert.Contains("\"paused\":false", await RunAsync(rig, [.. resume, "--json"]));
        var fetched = Assert.Single(await worker.FetchAsync(1, GossipProcess.Deadline));
        await worker.ReleaseAsync([fetched.Token]);

        Assert.Equal(
            "paused worker 'blue' of group 'g' of 'news'\n",
            await RunAsync(rig, [.. pause, .. blue]));
        (_, _, error) = await InProcess.RunAsync([.. resume, .. api]);
        Assert.Contains("gossip group resume news g --worker blue", error);
        foreach (var unknown in new[] { "green", "", "blue&x=1" })
        {
            (code, _, error) =
                await InProcess.RunAsync([.. pause, "--worker", unknown, "--json", .. api]);
            Assert.Equal(ExitCode.Refused, code);
            Assert.Contains("worker-unknown", error);
        }

        Assert.False(rig.Node.Groups.Find("news", "g")!.IsPaused);
        await worker.DisposeAsync();
        Assert.Contains("[group-no-workers]", await RunAsync(rig, "status"));
    }

    [Fact]
    [Row("G58")]
    public async Task A_resume_fails_if_a_worker_does_not_follow()
    {
        await using var cluster = new Cluster(onDisk: false);
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        await using var server = await ApiServer.StartAsync(
            a, new(new(), "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System, default);
        await b.Groups.JoinAsync(
            "news", "g", new() { WorkerName = "hung", WorkerTimeout = TimeSpan.FromMinutes(10) });
        await UntilAsync("working");
        await a.Groups.PauseAsync("news", "g");
        await UntilAsync("paused");
        await cluster.KillAsync(b);

        var (code, output, error) =
            await InProcess.RunAsync(["group", "resume", "news", "g", "--api", server.Address]);

        Assert.Equal((ExitCode.Failed, ""), (code, output));
        Assert.Contains("'hung' is paused.", error);
        Assert.False(a.Groups.Find("news", "g")!.IsPaused);

        Task UntilAsync(string state) => Cluster.UntilAsync(
            () => Task.FromResult(
                a.Groups.Find("news", "g")?.Workers is [var only] && only.State == state),
            () => $"the worker is not {state}");
    }

    [Fact]
    [Row("G55")]
    public async Task The_list_of_failing_messages_says_when_it_leaves_some_out()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishManyAsync("news", ["a", "b", "c"]);
        await using var worker = await rig.Node.Groups.JoinAsync<string>(
            "news", "g", (_, _) => throw new IOException(), new() { JoinTimeout = TimeSpan.Zero });
        await Cluster.UntilAsync(
            () => Task.FromResult(rig.Node.Groups.List() is [{ FailingMessages: 3 }]),
            () => "the messages are not failing");

        var (_, output, note) = await InProcess.RunAsync(
            "group", "failing", "news", "g", "--limit", "2", "--api", rig.Server.Address);

        Assert.Equal(2, output.Count(c => c == '\n'));
        Assert.Contains("listed 2 of 3; to see more, raise --limit", note);
        Assert.Equal(ExitCode.Usage, await CodeAsync(rig, ["failing", "news", "g", "--limit=0"]));
    }

    [ShellFact("true")]
    [Row("G51")]
    public async Task An_exit_code_skips_the_retries_and_the_dead_letter_shows_type_and_key()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var receipt = await rig.Node.PublishAsync("news", "{}"u8.ToArray(), new()
        {
            PartitionKey = "ada",
            Headers = new Dictionary<string, string> { ["content-type"] = "a/b; type=placed" },
        });
        string[] letters = ["group", "dead-letters", "news", "g"];

        await InProcess.RunAsync(
            "work", "news", "--group", "g", "--count", "2", "--permanent-exit-code", "2", "--api",
            rig.Server.Address, "--", "sh", "-c", "exit $MESSAGE_ATTEMPT");
        await Cluster.UntilAsync(
            () => Task.FromResult(rig.Node.Groups.List() is [{ DeadLetters: 1, Lag: 0 }]),
            () => "there is no dead letter");

        Assert.EndsWith(
            $"{receipt.Id}  type=placed  key=ada  Exit code 2.\n", await RunAsync(rig, letters));
        Assert.Contains(
            "\"type\":\"placed\",\"partitionKey\":\"ada\"",
            await RunAsync(rig, [.. letters, "--json"]));
    }

    [Fact]
    public async Task A_call_that_discards_all_dead_letters_must_say_so()
    {
        const string Route = "/topics/news/groups/g/discard";
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.Groups.ResetAsync("news", "g", StartAt.Beginning);

        await RunAsync(rig, "group", "discard", "news", "g", "--all");
        Assert.Equal(HttpStatusCode.OK, await PostAsync($"{Route}?all=true"));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync($"{Route}?all=false"));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(Route));

        async Task<HttpStatusCode> PostAsync(string route)
        {
            using var answer = await rig.Client().PostAsync(route, null);
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task Single_dead_letters_are_retried_and_discarded()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var receipts = await rig.Node.PublishManyAsync(
            "news", ["a", "b", "c", "d"], new() { PartitionKey = "k" });
        List<string> attempts = [];
        await using var worker = await rig.Node.Groups.JoinAsync<string>(
            "news", "g", FailOnceAsync, new() { MaxAttempts = 1, JoinTimeout = TimeSpan.Zero });
        await rig.Node.Groups.WaitUntilIdleAsync("news", "g");
        foreach (var wrong in new string[][] { [], [".."], [""], [receipts[0].Id, "--all"] })
        {
            Assert.Equal(ExitCode.Usage, await CodeAsync(rig, ["discard", "news", "g", .. wrong]));
        }

        Assert.Equal("dead letters discarded: 1\n", await GroupAsync("discard", receipts[0].Id));
        Assert.Equal("dead letters sent back: 1\n", await GroupAsync("retry", receipts[2].Id));
        await rig.Node.Groups.WaitUntilIdleAsync("news", "g");
        Assert.Matches(
            $"^.*{receipts[1].Id}.*\n.*{receipts[3].Id}.*\n$", await GroupAsync("dead-letters"));
        await rig.Node.PurgeTopicAsync("news", force: true);
        Assert.Contains("had deleted the message: 1", await GroupAsync("retry", receipts[1].Id));
        await rig.Node.Groups.WaitUntilIdleAsync("news", "g");
        Assert.Equal("{\"discarded\":1}\n", await GroupAsync("discard", "--all", "--json"));
        Assert.Equal(("", "abcdcb"), (await GroupAsync("dead-letters"), string.Concat(attempts)));

        Task<string> GroupAsync(string verb, params string[] more) =>
            RunAsync(rig, ["group", verb, "news", "g", .. more]);

        Task FailOnceAsync(Message<string> message, CancellationToken token)
        {
            attempts.Add(message.Value);
            return attempts.Count <= 4 ? throw new IOException() : Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_group_is_reset_to_a_cursor_a_time_or_the_last_messages()
    {
        await using var rig = await ApiRig.StartAsync(new());
        foreach (var text in new[] { "a", "b", "c", "d" })
        {
            await rig.Node.PublishAsync("news", text);
        }

        await DeliveredAsync(rig, entries: 4);
        var first = await rig.Node.SubscribeAsync<string>("news").FirstAsync();

        Assert.EndsWith("lag is 3\n", await ResetAsync(first.Cursor, "--create"));
        Assert.EndsWith("lag is 4\n", await ResetAsync("--since", "2001-01-01"));
        var shortly = TimeProvider.System.GetUtcNow().AddMinutes(1).ToUnixTimeMilliseconds();
        Assert.EndsWith("lag is 0\n", await ResetAsync("--since", $"{shortly}"));
        Assert.EndsWith("lag is 2\n", await ResetAsync("--last", "2"));
        foreach (var wrong in new string[][] { [], ["now", "--last", "1"], ["--since", "soon"] })
        {
            Assert.Equal(ExitCode.Usage, await CodeAsync(rig, ["reset", "news", "g", .. wrong]));
        }

        Task<string> ResetAsync(params string[] start) =>
            RunAsync(rig, ["group", "reset", "news", "g", .. start]);
    }

    [Fact]
    public async Task A_start_applies_only_to_a_group_that_is_new_or_was_deleted()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishManyAsync("news", ["a", "b", "c"], new() { PartitionKey = "k" });
        await DeliveredAsync(rig, entries: 1);
        string[] tail = ["tail", "news", "--group", "g", "--count", "1"];

        Assert.Equal("b\n", await RunAsync(rig, [.. tail, "--last", "2"]));
        var (_, output, error) =
            await InProcess.RunAsync([.. tail, "--from", "start", "--api", rig.Server.Address]);
        Assert.Equal("c", output.Trim());
        Assert.Contains("the group 'g' exists", error);

        Assert.Equal(
            "deleted group 'g' of 'news'\n", await RunAsync(rig, "group", "delete", "news", "g"));
        Assert.Empty(rig.Node.Groups.List());
        Assert.Equal("a\n", await RunAsync(rig, [.. tail, "--from", "start"]));
    }

    /// <summary>A publish completes a moment before a start can refer to its position.</summary>
    private static Task DeliveredAsync(ApiRig rig, int entries) => Cluster.UntilAsync(
        async () =>
            (await rig.Node.OffsetOfAsync(Cluster.Topic, StartAt.Now, default)).Position == entries,
        () => "the entries are not delivered");

    private static async Task<int> CodeAsync(ApiRig rig, string[] command) =>
        (await InProcess.RunAsync(["group", .. command, "--api", rig.Server.Address])).Code;

    private static async Task<string> RunAsync(ApiRig rig, params string[] command)
    {
        var (code, output, error) =
            await InProcess.RunAsync([.. command, "--api", rig.Server.Address]);
        Assert.True(code == ExitCode.Done, error);
        return output.ReplaceLineEndings("\n");
    }
}
