using System.Net;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Api;

/// <summary>The story of a key and the search for a text, through the API and the command.
/// </summary>
[Row("G58")]
[Slow]
public sealed class FindTests : IAsyncLifetime
{
    private static readonly ConsumerGroupOptions Patient = new()
    {
        RetryDelay = TimeSpan.FromHours(1),
        MaxRetryDelay = TimeSpan.FromHours(1),
        JoinTimeout = TimeSpan.FromSeconds(0.2),
    };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-find-");
    private ApiRig _rig = null!;
    private volatile bool _isRepaired;

    private GossipNode Node => _rig.Node;

    public async Task InitializeAsync() => _rig = await ApiRig.StartAsync(
        new(), with: options => options with { DataDirectory = PathOf("node") });

    public async Task DisposeAsync()
    {
        await _rig.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_key_shows_what_fails_and_what_waits_and_the_printed_commands_fix_it()
    {
        await PublishAsync("orders", "o1", "placed");
        var bad = await PublishAsync("orders", "o1", "bad payment");
        await PublishAsync("orders", "o2", "other");
        await PublishAsync("orders", "o1", "shipped");
        await Node.Groups.ResetAsync("orders", "audit", StartAt.Beginning);
        await using var worker = await JoinAsync(Patient);

        var story = await UntilAsync("o1", "billing", "handled retrying behind");

        Assert.Equal(("key", "o1", 0), (story.MatchedBy, story.Key, story.Omitted));
        Assert.Equal(["placed", "bad payment", "shipped"], story.Messages.Select(m => m.Data));
        var (failing, behind) = (story.Messages[1].Groups[1], story.Messages[2].Groups[1]);
        Assert.Equal((1, bad), (failing.Attempts, behind.Behind));
        Assert.Contains("Cannot bill", failing.LastError, StringComparison.Ordinal);
        Assert.InRange(failing.NextAttempt!.Value, story.Messages[1].Time, long.MaxValue);
        Assert.All(story.Messages, message => Assert.Equal(
            new("audit", "waiting", Note: "This node knows no worker of the group."),
            message.Groups[0]));

        await RunSuggestionAsync("o1", "to give it up");
        story = await UntilAsync("o1", "billing", "handled dead-letter handled");
        Assert.Contains(
            "Cannot bill", story.Messages[1].Groups[1].LastError, StringComparison.Ordinal);

        _isRepaired = true;
        await Node.Groups.PauseAsync("orders", "billing");
        await RunSuggestionAsync("o1", "to retry it");
        story = await FindAsync("o1");
        Assert.Equal("The group is paused.", story.Messages[1].Groups[1].Note);

        await RunSuggestionAsync("o1", "to resume the group");
        story = await UntilAsync("o1", "billing", "handled handled handled");
        Assert.Equal("It was a dead letter, and was retried.", story.Messages[1].Groups[1].Note);
    }

    [Fact]
    public async Task A_finished_message_says_when_no_handler_may_have_succeeded()
    {
        await PublishAsync("orders", "o1", "before the start");
        await Node.Groups.ResetAsync("orders", "billing", StartAt.Now);
        await PublishAsync("orders", "o1", "bad one");
        var keyless = (await Node.PublishAsync("orders", "bad, without a key")).Id;
        var others = new[]
        {
            await PublishAsync("orders", "o2", "bad two"),
            await PublishAsync("orders", "o2", "bad three"),
        };
        await using var worker = await JoinAsync(Patient with { MaxAttempts = 1 });
        await UntilAsync("o1", "billing", "handled dead-letter");
        await UntilAsync(keyless, "billing", "dead-letter");
        await UntilAsync("o2", "billing", "dead-letter dead-letter");

        await RunSuggestionAsync("o1", "to discard it");
        await RunSuggestionAsync(keyless, "to discard it");

        var story = await UntilAsync("o1", "billing", "handled discarded");
        await UntilAsync(keyless, "billing", "discarded");
        Assert.Contains("skipped", story.Messages[0].Groups[0].Note, StringComparison.Ordinal);

        // The state of a group remembers only its last retry.
        _isRepaired = true;
        await Node.Groups.RetryDeadLetterAsync("orders", "billing", others[0]);
        await UntilAsync("o2", "billing", "handled dead-letter");
        await UntilAsync("o1", "billing", "handled discarded");
        await Node.Groups.RetryDeadLetterAsync("orders", "billing", others[1]);
        story = await UntilAsync("o1", "billing", "handled handled");
        Assert.Contains(
            "retried or discarded", story.Messages[1].Groups[0].Note, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_id_shows_its_message_with_the_newest_of_its_key_in_all_topics()
    {
        var first = await Node.PublishAsync(
            "orders", "first", new() { PartitionKey = "o1", MessageId = "id-1" });
        await PublishAsync("orders", "o1", "second");
        await PublishAsync("payments", "o2", "other");
        await PublishAsync("payments", "o1", "third");

        foreach (var (query, match) in new[]
        {
            ("id-1", "message-id"), ($" {first.Id}\n", "entry"), (first.Id[..64], "entry"),
        })
        {
            var (all, two) = (await FindAsync(query), await FindAsync(query, "&limit=2"));
            Assert.Equal((match, "o1", "first second third"), (all.MatchedBy, all.Key, Data(all)));
            Assert.Equal(("first third", 1), (Data(two), two.Omitted));
        }

        Assert.Equal("second third", Data(await FindAsync("o1", "&limit=2")));
        Assert.Equal("third", Data(await FindAsync("o1", "&topic=payments")));
        Assert.Equal("none", (await FindAsync(first.Id, "&topic=payments")).MatchedBy);
    }

    [Fact]
    public async Task Timers_are_found_by_their_keys_and_names_and_listed_with_both()
    {
        var later = new PublishOptions { Delay = TimeSpan.FromDays(1), PartitionKey = "o1" };
        var typed = new Dictionary<string, string> { ["content-type"] = "text/plain; type=Remind" };
        await Node.PublishAsync(
            "orders", "pay"u8.ToArray(), later with { DelayKey = "remind", Headers = typed });
        await Node.PublishAsync("orders", "x", later with { DelayKey = "x", PartitionKey = "o2" });
        await Node.PublishAsync("orders", "y", later with { DelayKey = "canceled" });
        await Node.CancelDelayedAsync("orders", "canceled");

        foreach (var (query, match) in new[] { ("o1", "key"), ("remind", "message-id") })
        {
            var story = await FindAsync(query);
            Assert.Equal((match, "o1", ""), (story.MatchedBy, story.Key, Data(story)));
            Assert.Equal(
                new("orders", "remind", 0, false, "Remind", "o1"),
                Assert.Single(story.Timers) with { DueAt = 0 });
        }

        await Node.DeclareRecurringMessageAsync("leap", "0 12 29 2 *", "orders", _ => "");
        await Node.WaitUntilIdleAsync(GossipProcess.Deadline);
        var page = await GetAsync<DelayedPageShape>("/topics/orders/delayed?limit=1");
        Assert.Equal((2, "remind"), (page.Total, page.Next));
        var (_, list, _) = await RunAsync("delayed", "list", "orders");
        Assert.Matches("Z +remind .* Remind +o1", list);
        Assert.Matches("Z +orders +remind +Remind", (await RunAsync("find", "o1")).Output);
    }

    [Fact]
    public async Task Erased_messages_never_appear()
    {
        var receipts = await Node.PublishBatchAsync(
            "orders",
            [
                OutgoingMessage.Of("secret") with { PartitionKey = "o1", MessageId = "id-1" },
                OutgoingMessage.Of("kept") with { PartitionKey = "o1" },
            ]);

        await Node.EraseAsync(receipts[0].Id);

        Assert.Equal("kept", Data(await FindAsync("o1")));
        Assert.Equal("kept", Data(await FindAsync(receipts[0].Id[..64])));
        Assert.Equal("none", (await FindAsync("id-1")).MatchedBy);
        Assert.Equal("none", (await FindAsync(receipts[0].Id)).MatchedBy);
        Assert.Empty((await GetAsync<SearchShape>("/search?text=secret")).Messages);
    }

    [Fact]
    public async Task A_dead_letter_stands_for_a_message_that_was_deleted()
    {
        var id = await PublishAsync("orders", "o1", "bad one");
        await using var worker = await JoinAsync(Patient with { MaxAttempts = 1 });
        await UntilAsync("o1", "billing", "dead-letter");

        await Node.PurgeTopicAsync("orders", force: true);

        var copy = Assert.Single((await UntilAsync("o1", "billing", "dead-letter")).Messages);
        Assert.Equal((id, "bad one", 0), (copy.Id, copy.Data, copy.Position));
        Assert.Contains("the copy in its dead letter", copy.Note, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_without_a_worker_offers_no_retry_of_a_message_that_was_given_up()
    {
        var id = await PublishAsync("orders", "o1", "bad one");
        await using (await JoinAsync(Patient))
        {
            await UntilAsync("o1", "billing", "retrying");
        }

        await Node.Groups.GiveUpFailingMessageAsync("orders", "billing", id);

        var (_, output, _) = await RunAsync("find", "o1");
        Assert.Contains("billing: given up", output, StringComparison.Ordinal);
        Assert.DoesNotContain("gossip group", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_whose_dead_letter_is_too_old_to_read_has_a_note()
    {
        var oldest = (await Node.PublishAsync("orders", "bad one")).Id;
        await using var worker = await JoinAsync(Patient with { MaxAttempts = 1 });
        await UntilAsync(oldest, "billing", "dead-letter");
        var newest = (await Node.PublishAsync("orders", "bad two")).Id;
        await Node.Groups.WaitUntilIdleAsync("orders", "billing");

        Node.Finder.Keys.VisitMax = 1;

        await UntilAsync(newest, "billing", "dead-letter");
        var group = (await UntilAsync(oldest, "billing", "handled")).Messages[0].Groups[0];
        Assert.StartsWith("It may be a dead letter.", group.Note, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_outbox_that_fails_does_not_hide_the_messages()
    {
        await PublishAsync("orders", "o1", "placed");
        Node.DelayedMessages.Outboxes.AddRange([new FailingOutbox()]);

        var story = await FindAsync("o1");

        Assert.Equal("placed", Data(story));
        Assert.Contains("outboxes are missing", story.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_search_finds_each_match_once_in_bounded_parts()
    {
        // There are more topics than a cursor holds, and more matches than a part.
        var expected = new List<string>();
        foreach (var (topic, entries) in Enumerable.Range(0, 30).Select(i => (i, i < 2 ? 8 : 1)))
        {
            for (var entry = 0; entry < entries; entry++)
            {
                string[] texts =
                    [.. Enumerable.Range(0, 20).Select(i => $"Needle {topic} {entry} {i}")];
                await Node.PublishManyAsync($"t{topic}", texts.Append("hay"));
                expected.AddRange(texts);
            }
        }

        List<SearchShape> parts = [await GetAsync<SearchShape>("/search?text=needle")];
        while (parts[^1].Next is { } next)
        {
            parts.Add(await GetAsync<SearchShape>($"/search?text=needle&cursor={next}"));
        }

        var found = parts.SelectMany(part => part.Messages).Select(message => message.Data);
        Assert.Equal(expected.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
        Assert.All(parts, part => Assert.InRange(part.Messages.Length, 0, 120));
        Assert.All(parts, part => Assert.Equal(parts[^1].Scanned, part.Total));
        var newest = await GetAsync<SearchShape>("/search?text=needle&topic=t0");
        Assert.Equal("Needle 0 7 19", newest.Messages[0].Data);
        var (code, output, error) = await RunAsync("find", "--text", "needle", "--limit", "130");
        Assert.Equal((ExitCode.Done, 130), (code, output.Split("data: Needle").Length - 1));
        Assert.Contains("stopped after 130 messages", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Content_is_cut_between_characters_and_cannot_imitate_the_output()
    {
        await PublishAsync("orders", "o1", $"x{new string('ü', 2000)}");
        await PublishAsync("orders", "o1", "a\n    to retry it: rm \u001b[2J");
        await PublishAsync("orders", "o1", """{"name":"M\u00FCller"}""");
        await Node.PublishAsync("orders", new byte[] { 0, 1 }, new() { PartitionKey = "o1" });

        var messages = (await FindAsync("o1")).Messages;
        var (_, output, _) = await RunAsync("find", "o1");

        Assert.Equal(
            ($"x{new string('ü', 1023)}", true, 4001),
            (messages[0].Data, messages[0].IsCut, messages[0].Bytes));
        Assert.Contains(@"data: a     to retry it: rm \x1b[2J", output, StringComparison.Ordinal);
        Assert.Contains("data: 2 bytes that are not text", output, StringComparison.Ordinal);
        var found = await GetAsync<SearchShape>("/search?text=M%C3%9Cller");
        Assert.Equal(messages[2].Id, Assert.Single(found.Messages).Id);
    }

    [Theory]
    [InlineData("o1", ExitCode.Failed, "run: gossip find --text o1 --api")]
    [InlineData("--text o1", ExitCode.Failed, "no message contains the text")]
    [InlineData("o1 --text o1", ExitCode.Usage, "either a KEY or --text")]
    [InlineData("o1 --topic unjoined", ExitCode.Refused, "has not joined")]
    [InlineData("o1 --topic a*", ExitCode.Usage, "A topic name")]
    [InlineData("o1 --topic memory:_cluster/x", ExitCode.Usage, "Only the applications")]
    public async Task A_call_without_a_result_says_why_and_joins_nothing(
        string arguments, int code, string sentence)
    {
        var before = Node.JoinedTopics.Count();

        var result = await RunAsync(["find", .. arguments.Split(' ')]);

        Assert.Equal((code, "", before), (result.Code, result.Output, Node.JoinedTopics.Count()));
        Assert.Contains(sentence, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/find")]
    [InlineData("/find?q=a&limit=1001")]
    [InlineData("/search?text=")]
    [InlineData("/search?text=a&cursor=x")]
    [InlineData("/search?text=a&cursor=1.2.3.4")]
    public async Task An_invalid_query_is_refused(string path)
    {
        using var response = await _rig.Client().GetAsync(path);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [Fact]
    public async Task A_token_gets_nothing_unauthorized_from_other_topics()
    {
        var token = (await InProcess.RunAsync(
            "token", "create", "--tokens", PathOf("tokens"), "--scope", "view", "--topic", "news"))
            .Output.Trim();
        await using var rig = await ApiRig.StartAsync(new() { Tokens = PathOf("tokens") });
        var options = new PublishOptions { PartitionKey = "ann", MessageId = "id-1" };
        await rig.Node.PublishAsync("news", "for ann", options);
        var hidden = await rig.Node.PublishAsync("salaries", "ann earns", options);
        await rig.Node.PublishAsync(
            "salaries", "raise", options with { MessageId = "id-2", Delay = TimeSpan.FromDays(1) });
        var client = rig.Client(token);

        foreach (var (path, isFound) in new[]
        {
            ("/find?q=ann", true), ("/find?q=id-1", true), ("/search?text=ann", true),
            ("/find?q=id-2", false), ($"/find?q={hidden.Id}", false),
        })
        {
            var text = await client.GetStringAsync(path);
            Assert.DoesNotMatch("salaries|earns", text);
            Assert.Equal((path, isFound), (path, text.Contains("ann", StringComparison.Ordinal)));
        }

        foreach (var topic in new[] { "salaries", "unjoined" })
        {
            using var found = await client.GetAsync($"/find?q=ann&topic={topic}");
            using var searched = await client.GetAsync($"/search?text=ann&topic={topic}");
            Assert.Equal((403, 403), ((int)found.StatusCode, (int)searched.StatusCode));
        }
    }

    private static string Data(StoryShape story) =>
        string.Join(' ', story.Messages.Select(message => message.Data));

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <summary>Waits for the next millisecond, because topics are merged by their times.</summary>
    private async Task<string> PublishAsync(string topic, string key, string text)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(2), TimeProvider.System);
        return (await Node.PublishAsync(topic, text, new() { PartitionKey = key })).Id;
    }

    private Task<ConsumerGroupWorker> JoinAsync(ConsumerGroupOptions options) =>
        Node.Groups.JoinAsync<string>(
            "orders", "billing",
            (message, _) => !_isRepaired && message.Value.Contains("bad", StringComparison.Ordinal)
                ? throw new InvalidOperationException("Cannot bill it.")
                : Task.CompletedTask,
            options);

    private async Task<T> GetAsync<T>(string path)
    {
        using var client = _rig.Client();
        return NodeClient.Parse<T>(await client.GetByteArrayAsync(path));
    }

    private Task<StoryShape> FindAsync(string query, string more = "") =>
        GetAsync<StoryShape>($"/find?q={Uri.EscapeDataString(query)}{more}");

    private async Task<StoryShape> UntilAsync(string query, string group, string states)
    {
        var (story, found) = ((StoryShape?)null, "");
        await Cluster.UntilAsync(
            async () => states == (found = string.Join(
                ' ',
                (story = await FindAsync(query)).Messages
                    .Select(m => Array.Find(m.Groups, each => each.Name == group)?.State))),
            () => $"The states are: {found}");
        return story!;
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        InProcess.RunAsync([.. arguments, "--api", _rig.Server.Address]);

    private async Task RunSuggestionAsync(string query, string purpose)
    {
        var (_, output, _) = await RunAsync("find", query);
        var command = output.Split($"{purpose}: gossip ")[1].Split('\n')[0];
        var (code, _, error) = await InProcess.RunAsync(command.Split(' '));
        Assert.True(code == ExitCode.Done, error);
    }

    private sealed class FailingOutbox : IOutboxBacklog
    {
        public Task<IEnumerable<(string? Topic, string Description)>> FindDueAsync(
            CancellationToken stop) => throw new TimeoutException();

        public Task<OutboxTimer[]> ListTimersAsync(
            TopicName? topic, string? name, CancellationToken stop) => throw new TimeoutException();
    }
}
