using System.Collections.Immutable;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Jobs;

/// <summary>The jobs of consumer groups lose nothing when they fail in the middle of their work.
/// </summary>
[Row("G33")]
[Slow]
public sealed class GroupJobTests
{
    [Theory]
    [InlineData("site/a")]
    [InlineData("site/*")]
    public async Task A_handler_job_that_fails_keeps_what_it_handled_and_returns_the_rest(
        string label)
    {
        using var log = new ThrowingLog("failed to handle message");
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false) { Logs = log };
        var node = await cluster.StartAsync("a", null);
        var messages = GroupRig.Numbers(0, 5);
        var topic = await node.Policies.CreateAsync("site/a", new());
        await node.PublishManyAsync(topic.Name.Value, messages, new() { PartitionKey = "one" });
        var failures = 0;
        var rig = new GroupRig($"{label}@{node.Did}")
        {
            Before = (message, _) => message == messages[2] && ++failures == 1
                ? throw new IOException()
                : Task.CompletedTask,
        };

        await rig.JoinAsync(node, "a", GroupRig.Options with { MaxConcurrency = 1 });

        await rig.FinishedAsync(messages.Length);
        Assert.Equal(messages, rig.Messages);
        Assert.Single(log.Others.With(ThrowingLog.Reason));
    }

    [Fact]
    public async Task Progress_that_cannot_be_written_answers_a_flush_and_is_written_later()
    {
        using var log = new LoggedWarnings();
        await using var store = new GroupFailingStore(new());
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false) { Logs = log };
        var node = await cluster.StartAsync("a", null, store);
        var rig = new GroupRig();
        var worker = await rig.JoinAsync(node, "a");

        store.Fails = true;
        await rig.PublishAsync(node, "handled");
        await rig.FinishedAsync(1, node);
        await worker.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(2));
        await GroupRig.UntilAsync(
            () => node.ConsumerFault()?.Contains("group-progress") == true, () => "healthy");
        store.Fails = false;
        await GroupRig.UntilAsync(() => node.ConsumerFault() is null, () => "degraded");

        Assert.Single(log.With("cannot save the progress"));
        await cluster.KillAsync(node);
        node = await cluster.StartAsync("a", null, store);
        await rig.JoinAsync(node, "again");
        await rig.PublishAsync(node, "new");
        await rig.FinishedAsync(2, node);
        Assert.Equal(["handled", "new"], rig.Messages);
    }

    /// <summary>Throws what no store should, so that only a job's own rule can cope.</summary>
    private sealed class GroupFailingStore(MemoryStore inner)
        : DelegatingStore(inner), StoreFeatures.ISource, IGroupStore
    {
        private readonly IGroupStore _groups = inner;

        public bool Fails { get; set; }

        StoreFeatures StoreFeatures.ISource.Features =>
            StoreFeatures.Of(Inner) with { Groups = this };

        public Task<ImmutableArray<(GroupId Group, byte[] State)>> ReadGroupsAsync(
            CancellationToken stop) => _groups.ReadGroupsAsync(stop);

        public Task WriteGroupAsync(GroupId group, byte[] state, CancellationToken stop) => Fails
            ? throw new FormatException("The driver has a bug.")
            : _groups.WriteGroupAsync(group, state, stop);

        public Task RemoveGroupAsync(GroupId group, CancellationToken stop) =>
            _groups.RemoveGroupAsync(group, stop);
    }

    /// <summary>An application's logger that throws for one line.</summary>
    private sealed class ThrowingLog(string fatalText) : ILoggerFactory, ILogger
    {
        public const string Reason = "The log sink is down.";

        public LoggedWarnings Others { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => Others.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (formatter(state, exception).Contains(fatalText, StringComparison.Ordinal))
            {
                throw new InvalidOperationException(Reason);
            }

            Others.Log(logLevel, eventId, state, exception, formatter);
        }

        public void Dispose() => Others.Dispose();
    }
}
