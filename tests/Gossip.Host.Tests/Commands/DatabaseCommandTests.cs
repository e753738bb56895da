using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;

namespace Gossip.Host.Tests.Commands;

/// <summary>The client commands with a shared database in place of a node.</summary>
[Row("G58")]
[Slow]
public sealed class DatabaseCommandTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Password = "Sesame-17";

    private static readonly string[] Retry = ["group", "retry", "orders", "billing"];

    [PostgresFact]
    public async Task Looking_shows_all_applications_and_leaves_every_row_unchanged()
    {
        await using var shop = await StartWithDeadLetterAsync();
        await shop.First.PublishAsync(
            "orders", "later",
            new PublishOptions { Delay = TimeSpan.FromHours(1), DelayKey = "reminder-7" });
        await (await shop.StartAsync("mail")).PublishAsync("letters", "hello");
        var running = await shop.RunAsync("status");
        await shop.DisposeAsync();
        var before = await shop.DescribeRowsAsync();

        var topics = JsonNode.Parse(await shop.RunAsync("topics", "--json"))!["topics"]!.AsArray()
            .ToDictionary(topic => (string)topic!["name"]!, topic => topic!);
        var letters = await shop.RunAsync("group", "dead-letters", "orders", "billing");
        var delayed = await shop.RunAsync("delayed", "list", "orders");
        var stopped = await shop.RunAsync("status");

        Assert.Equal(3, (int)topics["orders"]["payloads"]!);
        Assert.Equal(3, (int)topics["orders"]["position"]!);
        Assert.Equal(1, (int)topics["letters"]["payloads"]!);
        Assert.Equal("unknown", (string?)topics["orders"]["limits"]!["keepReason"]);
        Assert.Matches("key=bad-1 .*no address for bad-1", letters);
        Assert.Contains("reminder-7", delayed, StringComparison.Ordinal);
        Assert.Matches(@"shop +running +127\.0\.0\.1:\d+\s+2 +mail +running", running);
        Assert.Matches(@"shop +vacant +-\s+2 +mail +vacant", stopped);
        Assert.Equal(before, await shop.DescribeRowsAsync());
    }

    [PostgresFact]
    public async Task Running_instances_handle_each_retried_dead_letter_once_and_repeat_nothing()
    {
        await using var shop = await StartWithDeadLetterAsync();
        await shop.StartWorkerAsync();
        await shop.PublishAsync("bad-2", "bad-3");
        await shop.WaitForGroupAsync(("deadLetters", 3), ("lag", 0));
        var ids = IdsIn(await shop.RunAsync("group", "dead-letters", "orders", "billing"));
        string[] more = [.. Enumerable.Range(0, 60).Select(number => $"more-{number}")];
        shop.Broken.Clear();

        var publishing = PublishSlowlyAsync();
        foreach (var id in ids)
        {
            await shop.RunAsync([.. Retry, id]);
        }

        await publishing;
        await shop.WaitForHandledAsync(5 + more.Length);
        await shop.WaitForGroupAsync(("deadLetters", 0), ("lag", 0));
        string[] expected = ["good-1", "good-2", "bad-1", "bad-2", "bad-3", .. more];
        Assert.Equal(
            expected.Order(StringComparer.Ordinal), shop.Handled.Order(StringComparer.Ordinal));

        async Task PublishSlowlyAsync()
        {
            foreach (var order in more)
            {
                await shop.PublishAsync(order);
                await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
            }
        }
    }

    [PostgresFact]
    public async Task An_instance_that_starts_later_follows_all_decisions()
    {
        await using var shop = await StartWithDeadLetterAsync();
        await shop.PublishAsync("bad-2", "bad-3");
        await shop.WaitForGroupAsync(("deadLetters", 3), ("lag", 0));
        await shop.DisposeAsync();
        var letters = await shop.RunAsync("group", "dead-letters", "orders", "billing");
        shop.Broken.Clear();

        await shop.RunAsync([.. Retry, IdOf("bad-1")]);
        await shop.RunAsync("group", "discard", "orders", "billing", IdOf("bad-2"));
        await shop.RunAsync([.. Retry, IdOf("bad-3")]);
        await shop.WaitForGroupAsync(("deadLetters", 0), ("lag", 2));
        await shop.StartWorkerAsync();

        await shop.WaitForGroupAsync(("deadLetters", 0), ("lag", 0));
        Assert.Equal(
            ["bad-1", "bad-3", "good-1", "good-2"], shop.Handled.Order(StringComparer.Ordinal));

        string IdOf(string key) => IdsIn(letters.Split('\n')
            .Single(line => line.Contains($"key={key}", StringComparison.Ordinal)))[0];
    }

    [PostgresFact]
    public async Task A_failing_message_is_retried_now_or_given_up()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        var hour = TimeSpan.FromHours(1);
        shop.Options = new() { MaxAttempts = 5, RetryDelay = hour, MaxRetryDelay = hour };
        await shop.StartWorkerAsync();
        await shop.PublishAsync("bad-1", "bad-2");
        await shop.WaitForGroupAsync(("failingMessages", 2));
        var ids = IdsIn(await shop.RunAsync("group", "failing", "orders", "billing"));
        shop.Broken.Clear();

        await shop.RunAsync([.. Retry, ids[0]]);
        await shop.RunAsync("group", "give-up", "orders", "billing", ids[1]);

        await shop.WaitForGroupAsync(("deadLetters", 1), ("lag", 0));
        Assert.Single(shop.Handled);
        Assert.Equal(
            [ids[1]], IdsIn(await shop.RunAsync("group", "dead-letters", "orders", "billing")));
    }

    [PostgresFact]
    public async Task A_pause_stops_a_running_worker_and_one_that_starts_later()
    {
        await using var shop = await StartWithDeadLetterAsync();

        await shop.RunAsync("group", "pause", "orders", "billing");
        await WaitUntilPausedAsync();
        await shop.PublishAsync("good-3");
        await shop.DisposeAsync();
        await shop.StartWorkerAsync();
        await WaitUntilPausedAsync();
        var (_, shown, note) = await InProcess.RunAsync(
            "group", "show", "orders", "billing", "--database", shop.Database);

        Assert.Contains("workers: not stored", shown, StringComparison.Ordinal);
        Assert.Contains("group resume orders billing --database", note, StringComparison.Ordinal);
        Assert.DoesNotContain("good-3", shop.Handled);
        await shop.RunAsync("group", "resume", "orders", "billing");
        await shop.WaitForHandledAsync(3);

        Task WaitUntilPausedAsync() => Cluster.UntilAsync(
            () => Task.FromResult(
                shop.First.Groups.Find("orders", "billing")?.Workers is [{ State: "paused" }]),
            () => "The worker has not paused.");
    }

    [PostgresFact]
    public async Task Only_a_dead_letter_whose_message_was_deleted_stays_after_a_retry()
    {
        await using var shop = await StartWithDeadLetterAsync();
        await shop.First.PurgeTopicAsync("orders", force: true);
        await shop.PublishAsync("bad-2");
        await shop.WaitForGroupAsync(("deadLetters", 2), ("lag", 0));
        shop.Broken.Clear();

        var result = JsonNode.Parse(await shop.RunAsync([.. Retry, "--json"]))!;

        Assert.Equal((1, 1), ((int)result["sentBack"]!, (int)result["unavailable"]!));
        await shop.WaitForGroupAsync(("deadLetters", 1), ("lag", 0));
        Assert.Equal("bad-2", shop.Handled.Last());
    }

    [PostgresFact]
    public async Task A_dead_letter_that_retention_may_overtake_stays_until_an_instance_runs()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartWorkerAsync();
        await shop.PublishAsync("good-1");
        await shop.WaitForHandledAsync(1);
        await shop.First.PurgeTopicAsync("orders", force: true);
        await shop.PublishAsync("bad-1");
        await shop.WaitForGroupAsync(("deadLetters", 1), ("lag", 0));
        await shop.DisposeAsync();
        await (await shop.StartAsync("mail")).PublishAsync("letters", "hello");
        shop.Broken.Clear();

        var (_, output, note) = await InProcess.RunAsync([.. Retry, "--database", shop.Database]);

        Assert.Matches("sent back: 0; kept because .*: 1", output);
        Assert.Contains("--api", note, StringComparison.Ordinal);
        await shop.WaitForGroupAsync(("deadLetters", 1), ("lag", 0));
        await shop.StartWorkerAsync();
        await shop.RunAsync(Retry);
        await shop.WaitForHandledAsync(2);
    }

    [PostgresFact]
    public async Task Deleting_a_group_deletes_its_decisions_but_not_those_of_a_new_group()
    {
        await using var shop = await StartWithDeadLetterAsync();
        await shop.DisposeAsync();
        await shop.RunAsync(Retry);
        Assert.Equal(1L, await CountDecisionsAsync());

        await (await shop.StartAsync()).Groups.DeleteAsync("orders", "billing");

        Assert.Equal(0L, await CountDecisionsAsync());

        // A vacant seat keeps the deletion, which a new seat restores before the new group.
        await shop.DisposeAsync();
        await using var other = new ViewedService(shop.Database) { Application = "other" };
        await other.StartWorkerAsync();
        await other.RunAsync("group", "pause", "orders", "billing");
        await other.StartWorkerAsync();
        await other.DisposeAsync();
        Assert.Equal(1L, await CountDecisionsAsync());

        Task<object?> CountDecisionsAsync() => PostgresServer.QueryAsync(
            shop.Database, "SELECT count(*) FROM gossip_seats.consumer_groups WHERE seat = 0");
    }

    [PostgresTheory]
    [InlineData("off", "lets this role only read")]
    [InlineData("on", "does not accept writes")]
    public async Task A_role_with_only_select_can_look_but_not_decide(string isReadOnly, string why)
    {
        await using var shop = await StartWithDeadLetterAsync();
        var role = $"reader_{isReadOnly}";
        await PostgresServer.QueryAsync(shop.Database, $"""
            CREATE ROLE {role} LOGIN;
            ALTER ROLE {role} SET default_transaction_read_only = {isReadOnly};
            GRANT USAGE ON SCHEMA gossip_seats TO {role};
            GRANT SELECT ON ALL TABLES IN SCHEMA gossip_seats TO {role};
            """);
        await using var reader = new ViewedService($"{shop.Database};Username={role}");

        var (code, _, error) = await InProcess.RunAsync([.. Retry, "--database", reader.Database]);

        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains(why, error, StringComparison.Ordinal);
        await reader.WaitForGroupAsync(("deadLetters", 1), ("lag", 0));
    }

    [PostgresFact]
    public async Task What_needs_a_node_is_refused()
    {
        await using var shop = await StartWithDeadLetterAsync();
        await shop.DisposeAsync();
        var before = await shop.DescribeRowsAsync();
        string[][] commands =
        [
            ["publish", "orders", "--message", "x"], ["peers"], ["topics", "leave", "orders"],
            ["group", "reset", "orders", "billing", "start"], ["subscription", "list"],
            ["tail", "orders", "--group", "billing"],
        ];

        foreach (var command in commands)
        {
            var (code, _, error) =
                await InProcess.RunAsync([.. command, "--database", shop.Database]);

            Assert.Contains("needs a running node", error, StringComparison.Ordinal);
            Assert.Equal(ExitCode.Refused, code);
        }

        Assert.Equal(before, await shop.DescribeRowsAsync());
    }

    [PostgresFact]
    public async Task Of_several_networks_only_the_chosen_one_is_shown()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await (await shop.StartAsync(network: "east")).PublishAsync("sunrise", "x");
        await (await shop.StartAsync(network: "west")).PublishAsync("sunset", "x");

        var unchosen = await FailAsync(shop.Database);
        var unknown = await FailAsync(shop.Database, "", "--network", "north");
        var west = await shop.RunAsync("topics", "--network", "west");
        var (_, _, other) = await InProcess.RunAsync(
            "group", "list", "sunrise", "--network", "west", "--database", shop.Database);

        Assert.Contains("'east', 'west'. Choose one", unchosen, StringComparison.Ordinal);
        Assert.Contains("has no network 'north'", unknown, StringComparison.Ordinal);
        Assert.Contains("database has no topic 'sunrise'", other, StringComparison.Ordinal);
        Assert.Contains("sunset", west, StringComparison.Ordinal);
        Assert.DoesNotContain("sunrise", west, StringComparison.Ordinal);
    }

    [PostgresTheory]
    [InlineData("DROP SCHEMA gossip_seats CASCADE", "", "has no instances of Gossip")]
    [InlineData("UPDATE gossip_seats.seats SET format = 13", "", "release 0.6.0 or earlier")]
    [InlineData("UPDATE gossip_seats.seats SET format = 101", "", "a newer version")]
    [InlineData("UPDATE gossip_seats.format SET version = 2", "", "a newer version")]
    [InlineData("CREATE ROLE stranger LOGIN", ";Username=stranger", "needs USAGE on the schema")]
    [InlineData("SELECT 1", ";Username=nobody", "refuses the login")]
    [InlineData("SELECT 1", ";Database=other", "does not exist")]
    [InlineData("SELECT 1", ";Port=1", "cannot be used")]
    [InlineData("SELECT 1", ";Colour=red", "has an unknown key")]
    public async Task A_database_that_cannot_be_shown_is_explained_without_the_password(
        string change, string suffix, string expected)
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartAsync();
        await shop.DisposeAsync();
        await PostgresServer.QueryAsync(shop.Database, change);

        Assert.Contains(
            expected, await FailAsync(shop.Database, suffix), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("must not contain a password", "--database", "Host=/none;Password=" + Password)]
    [InlineData("must not contain a password", "--database", $"postgres://a:{Password}@%2Fnone/b")]
    [InlineData("must not contain a password", "--database", $"Host=/none;SSL Password={Password}")]
    [InlineData("needs the path of a file", "--database-file", "Host=/none;Password=" + Password)]
    [InlineData("either --data or --database", "--database", "Host=/none", "--data", "none")]
    [InlineData("applies only to a database", "--network", "east", "--data", "none")]
    public async Task Unsafe_or_contradicting_options_are_refused(
        string expected, params string[] options)
    {
        var (code, _, error) = await InProcess.RunAsync(["topics", .. options]);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.DoesNotContain(Password, error, StringComparison.Ordinal);
    }

    private static string[] IdsIn(string lines) =>
    [
        .. lines.Split([' ', '\n']).Where(word => word.Length >= 64).Distinct(),
    ];

    /// <summary>Lists the topics with a password in a file, and returns the error.</summary>
    private static async Task<string> FailAsync(
        string database, string suffix = "", params string[] options)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-viewer-");
        var file = Path.Combine(folder.FullName, "connection");
        PrivateFile.Write(file, $"{database};Password={Password}{suffix}\n", replaces: false);
        var (code, output, error) =
            await InProcess.RunAsync(["topics", "--database-file", file, .. options]);
        folder.Delete(recursive: true);
        Assert.NotEqual(ExitCode.Done, code);
        Assert.DoesNotContain(Password, output + error, StringComparison.Ordinal);
        return error;
    }

    private async Task<ViewedService> StartWithDeadLetterAsync()
    {
        var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartWorkerAsync();
        await shop.PublishAsync("good-1", "bad-1", "good-2");
        await shop.WaitForGroupAsync(("deadLetters", 1), ("lag", 0));
        return shop;
    }
}
