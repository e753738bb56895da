using System.Collections.Concurrent;
using System.Reflection;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.TestKit;
using Gossip.Tests.Nodes;
using Gossip.Tests.Runtime;

namespace Gossip.Tests.Storage;

public sealed class DelegatingStoreTests
{
    private const string Warning = "does not support these features";

    /// <summary>The compiler does not ask for members that have a default implementation.</summary>
    [Fact]
    public void Every_member_of_a_store_is_forwarded() => Assert.Empty(
        from contract in typeof(DelegatingStore).GetInterfaces()
        from method in typeof(DelegatingStore).GetInterfaceMap(contract).TargetMethods
        where method.DeclaringType != typeof(DelegatingStore)
        select method.Name);

    [Fact]
    public async Task A_wrapper_passes_the_contract()
    {
        foreach (var check in StoreContract.Checks)
        {
            IEntryStore store = new CommitCounter(new MemoryStore());
            await StoreContract.RunAsync(check, () => Task.FromResult(store));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow]
    public async Task Nested_wrappers_see_the_commits_and_keep_the_features(bool isSqlite)
    {
        using var warnings = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = warnings };
        var directory = Directory.CreateDirectory(cluster.DirectoryOf("store")).FullName;
        await using var store = new CommitCounter(new CommitCounter(
            isSqlite ? await SqliteStore.OpenAsync(directory, default) : new MemoryStore()));
        var handled = new ConcurrentQueue<string>();

        foreach (var text in new[] { "before the restart", "after the restart" })
        {
            var node = await cluster.StartAsync("a", null, store);
            await node.PublishAsync("jobs", "retried", new PublishOptions { MessageId = "1" });
            await node.PublishAsync("jobs", text);
            await node.Groups.JoinAsync<string>("jobs", "workers", (message, _) =>
            {
                handled.Enqueue(message.Value);
                return Task.CompletedTask;
            });
            await node.Groups.WaitUntilIdleAsync("jobs", "workers");
            await cluster.StopAsync(node);
        }

        Assert.Equal(["after the restart", "before the restart", "retried"], handled.Order());
        Assert.Equal(3, store.Entries);
        Assert.Empty(warnings.With(Warning));

        var last = await cluster.StartAsync("a", null, store);
        await last.LeaveTopicAsync("jobs", force: true);
        Assert.DoesNotContain(await store.TopicsAsync(default), t => t.Name.Value == "jobs");
        await cluster.StopAsync(last);
    }

    [Fact]
    public async Task The_store_of_a_running_node_cannot_be_opened_to_wrap_it()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);

        var refusal = await Assert.ThrowsAsync<StoreException>(
            () => SqliteStore.OpenAsync(cluster.DirectoryOf("a"), default));

        Assert.Equal(StoreFault.Locked, refusal.Fault);
        await node.PublishAsync("jobs", "still writable");
        Assert.Null(node.FileFault);
    }

    [Fact]
    public async Task The_features_that_a_custom_store_lacks_are_logged_once()
    {
        using var warnings = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = warnings };
        var store = new CommitCounter(DispatchProxy.Create<IEntryStore, ScriptedStore>());

        await cluster.StartAsync("a", null, store);

        Assert.StartsWith(
            $"The custom store CommitCounter {Warning}: deduplication by message id, recovery of "
            + "publish keys after a restore, stored progress of consumer groups, leaving and "
            + "purging topics, erasing a part of an entry, retention of single entries.",
            Assert.Single(warnings.With(Warning)),
            StringComparison.Ordinal);
    }

    private sealed class CommitCounter(IEntryStore inner) : DelegatingStore(inner)
    {
        private int _entries;

        public int Entries => _entries;

        public override Task CommitAsync(
            TopicCommit commit, long generation, CancellationToken stop)
        {
            Interlocked.Add(ref _entries, commit.Entries.Length);
            return base.CommitAsync(commit, generation, stop);
        }
    }
}
