using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Tests;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Runs retention beside a node of the last release.</summary>
[Slow]
[Row("E3")]
public sealed class RetentionUpgradeTests : IDisposable
{
    private const string News = RunningBuild.PublicTopic;

    /// <summary>It has room for three messages.</summary>
    private const string Quota =
        "gossip.retention { topic-bytes-max = 70000, grace = 0 s, sweep-interval = 100 ms }";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task An_upgraded_node_deletes_down_to_a_quota_and_an_old_one_gets_the_rest(
        string release)
    {
        using var before = await RunningBuild.StartAsync(release, DataOf("first"));
        var created = await before.PostAsync("/topics", new() { ["label"] = "plans" });
        string[] topics = [News, (string)created["topic"]!];
        await Task.WhenAll(topics.Select(topic => PublishAsync(before, topic, "123456789")));
        await before.StopAsync();

        using var current =
            await RunningBuild.StartAsync(Builds.Current, DataOf("first"), hocon: Quota);
        await Task.WhenAll(topics.Select(topic => ExpectAsync(current, topic, "789")));

        using var old = await RunningBuild.StartAsync(release, DataOf("old"), current);
        await current.PostAsync(
            $"{RunningBuild.PathOf(topics[1])}/invite",
            new() { ["did"] = old.Did, ["writes"] = true });
        await old.PostAsync($"{RunningBuild.PathOf((string)created["ref"]!)}/join");
        foreach (var topic in topics)
        {
            await ExpectAsync(old, topic, "789");
            await PublishAsync(old, topic, "ab");
            await ExpectAsync(current, topic, "9ab");
            await PublishAsync(current, topic, "c");
            await ExpectAsync(old, topic, "789abc");
        }

        await old.UntilAsync("a round that ends equal", async () =>
            (await old.PostAsync("/sync"))["results"]!.AsArray() is [{ } round]
            && (string?)round["outcome"] == "equal");
    }

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task A_node_with_limits_for_a_topic_replicates_with_an_old_node(string release)
    {
        const string Limits = "gossip.retention { topics = [{ topic = \"*\", bytes-max = 70000 }], "
            + "grace = 0 s, sweep-interval = 100 ms }";
        using var old = await RunningBuild.StartAsync(release, DataOf("old"));
        await PublishAsync(old, News, "12345");

        using var small =
            await RunningBuild.StartAsync(Builds.Current, DataOf("small"), old, hocon: Limits);
        await ExpectAsync(small, News, "345");
        await PublishAsync(small, News, "abcd");

        await ExpectAsync(old, News, "12345abcd");
        await ExpectAsync(small, News, "5cd");
    }

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task What_an_old_member_sends_is_deleted_in_the_order_of_its_age(string release)
    {
        using (var writer = await RunningBuild.StartAsync(release, DataOf("old")))
        {
            foreach (var message in "123456")
            {
                await PublishAsync(writer, News, $"{message}");
                await writer.PostAsync($"{RunningBuild.PathOf(News)}/end");
            }

            await writer.StopAsync();
        }

        // An age is exact only to the time that its answer takes, so the logs are set an hour
        // apart. The last becomes the oldest, which the authors' times would not tell.
        using (var store = SqliteSession.OpenWriter(
            Path.Combine(DataOf("old"), SqliteStore.FileName)))
        {
            store.Execute(
                $"UPDATE entries SET arrival = arrival - log * {TimeSpan.MillisecondsPerHour}");
        }

        using var old = await RunningBuild.StartAsync(release, DataOf("old"));
        using var current =
            await RunningBuild.StartAsync(Builds.Current, DataOf("new"), old, Quota);

        await ExpectAsync(current, News, "123");
    }

    private static async Task PublishAsync(RunningBuild node, string topic, string messages)
    {
        foreach (var message in messages)
        {
            await node.PublishAsync(topic, new(message, 20_000));
        }
    }

    private static Task ExpectAsync(RunningBuild node, string topic, string messages) =>
        node.UntilAsync($"the messages {messages} in {topic}", async () =>
            (await node.GetAsync($"{RunningBuild.PathOf(topic)}/entries"))["entries"]!.AsArray()
                .SelectMany(entry => entry!["payloads"]!.AsArray())
                .Select(payload => ((string)payload!["data"]!)[0])
                .Order().SequenceEqual(messages));

    private string DataOf(string node) => Path.Combine(_directory.FullName, node);
}
