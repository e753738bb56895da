using System.Collections.Concurrent;
using System.Reflection;
using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Node.Jobs;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Time.Testing;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>The background work of a listener follows the node's rules for jobs.</summary>
[Slow]
public sealed partial class ListenerJobTests
{
    private static readonly string[] Documented =
    [
        .. JobRow().Matches(SourceTree.Read("docs/internals/mqtt.md"))
            .SelectMany(row => row.Groups[1].Captures).Select(name => name.Value).Order(),
    ];

    private static readonly MqttOptions WithEveryJob =
        Brokers.Defaults with { MemoryFilters = ["fast/#"], FindLastPause = () => null };

    [Fact]
    public async Task Every_job_is_listed_and_its_failure_is_logged_once_and_shown_until_it_works()
    {
        using var log = new LoggedWarnings();
        var faults = new Faults();
        await using var node = await GossipNode.StartAsync(
            new GossipOptions { Listen = null, AllowInMemory = true, Cluster = false },
            new GossipDependencies { DecorateJob = faults.Decorate }, log, TimeProvider.System,
            CancellationToken.None);
        await using var files = new AccessRig();
        var options =
            WithEveryJob with { AclFile = files.Write("acl", "topic #"), AllowAnonymous = true };
        await using var listener = await MqttListener.StartAsync(node, options, log);
        using var client = await RawClient.OpenAsync(listener.Addresses[0]);
        await client.SendAsync(new MqttConnectPacket { ClientId = "id", CleanSession = true });
        await client.ExpectAsync<MqttConnAckPacket>();
        await client.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [new() { Topic = "$share/g/a" }],
        });
        await Brokers.UntilAsync(() => !Documented.Except(ListJobs(node)).Any());
        Assert.Equal(Documented, ListJobs(node));
        Assert.DoesNotContain(
            node.Jobs.All, running => running.Job is { HasLongPasses: true, HasRecovered: null });

        // The jobs fail one by one, because the log summarizes problems that begin together.
        foreach (var job in Documented)
        {
            await faults.FailRepeatedlyAsync(job);

            var reason = JobFaults.ReasonOf(job);
            var problem = Assert.Single(node.Status().Problems, p => p.Message.Contains(reason));
            Assert.Equal((MqttProblemCodes.Failed, "mqtt"), (problem.Code, problem.Topic));
            Assert.Single(listener.Status().Problems, text => text.Contains(reason));
            Assert.Contains(node.ActorTree(), actor => actor.Fault == problem.Message);
        }

        faults.RepairAll();

        await Brokers.UntilAsync(() => listener.Status().Problems is []);
        Assert.DoesNotContain(node.Status().Problems, p => p.Code == MqttProblemCodes.Failed);
        Assert.All(Documented, job => Assert.Single(log.With(JobFaults.ReasonOf(job))));
        await client.ExpectAsync<MqttSubAckPacket>();
        await node.PublishAsync("mqtt", "works", MqttNames.ToPublishOptions("a"));
        await client.ExpectTextsAsync("works");

        await listener.DisposeAsync();

        Assert.Empty(ListJobs(node));
    }

    [Fact]
    public async Task A_queue_that_cannot_be_saved_fails_every_pass_until_a_retry_has_saved_it()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var parts = brokers[0].Parts;
        var values = await parts.Context.Node.OpenLatestAsync("queues");
        var saver =
            new QueueSaver(parts.Context, parts.Messages, new(values), parts.Records, parts.Steps);
        var sessions = Enumerable.Range(0, 200)
            .Select(number => new SessionRecord(new ClientKey("", $"{number}"), 1, 1))
            .ToDictionary(
                record => record.Client,
                record => new AbsentSession(
                    record, OfflineQueue.EmptyFor(record), parts.Live.Place));
        var first = sessions.Values.First();
        var fitting = first.Queue;
        first.Queue = fitting with { End = new('x', parts.Context.PayloadLimit) };
        saver.NoteTraffic(int.MaxValue);

        for (var pass = 0; pass < 3; pass++)
        {
            await Assert.ThrowsAnyAsync<GossipException>(SaveAsync);
            Assert.Same(first, Assert.Single(sessions.Values, session => session.IsChanged));
        }

        first.Queue = fitting;

        await Brokers.UntilAsync(async () => await Record.ExceptionAsync(SaveAsync) is null);
        Assert.False(first.IsChanged);

        Task SaveAsync() => saver.SaveIfDueAsync(sessions, default);
    }

    [Fact]
    public async Task A_failed_deletion_of_a_queue_fails_every_pass_until_a_retry_has_deleted_it()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var (parts, time) = (brokers[0].Parts, new FakeTimeProvider());
        var values = DispatchProxy.Create<ILatestValues<ReadOnlyMemory<byte>>, FaultyValues>();
        var faulty = (FaultyValues)values;
        faulty.Real = await parts.Context.Node.OpenLatestAsync("queues");
        await values.PutAsync("queue//gone", "unused"u8.ToArray());
        var context = parts.Context with { Time = time };
        var saver =
            new QueueSaver(context, parts.Messages, new(values), parts.Records, parts.Steps);
        _ = parts.StartJob(MqttJob.Once("test", "watch", saver.WatchAsync), default);
        await Brokers.UntilAsync(async () =>
        {
            saver.NoteTraffic(int.MaxValue);
            return await Record.ExceptionAsync(SaveAsync) is IOException;
        });

        faulty.CanDelete = true;

        await Assert.ThrowsAsync<IOException>(SaveAsync);
        time.Advance(TimeSpan.FromSeconds(10));
        await SaveAsync();
        Assert.Null(await values.GetAsync("queue//gone"));
        await SaveAsync();

        Task SaveAsync() =>
            saver.SaveIfDueAsync(new Dictionary<ClientKey, AbsentSession>(), default);
    }

    [Theory]
    [InlineData(10, 50)]
    [InlineData(10, 100, 100)]
    [InlineData(11, 100, 1, 1)]
    [InlineData(41, 100, 31, 31)]
    public async Task A_continuous_job_recovers_soon_but_not_between_repeated_failures(
        int recoverySeconds, params int[] secondsToFailures)
    {
        var time = new FakeTimeProvider();
        var failing = MqttJob.Continuous("test", "work", _ => throw new IOException());
        var job = MqttJob.AddRecovery(failing, time);
        foreach (var seconds in secondsToFailures)
        {
            time.Advance(TimeSpan.FromSeconds(seconds));
            await Assert.ThrowsAsync<IOException>(() => job.Run(default));
        }

        time.Advance(TimeSpan.FromSeconds(recoverySeconds - 1));
        Assert.False(job.HasRecovered?.Invoke());
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(job.HasRecovered?.Invoke());
    }

    private static IEnumerable<string> ListJobs(GossipNode node) => node.ActorTree()
        .Select(actor => JobPath().Match(actor.Path)).Where(match => match.Success)
        .Select(match => match.Groups[1].Value).Distinct().Order();

    [GeneratedRegex(@"^\| (?:`(mqtt-[a-z-]+)`,? )+\|", RegexOptions.Multiline)]
    private static partial Regex JobRow();

    [GeneratedRegex("/jobs/(mqtt-[a-z-]+)")]
    private static partial Regex JobPath();

#pragma warning disable CA1852 // DispatchProxy derives from it.
    internal class FaultyValues : DispatchProxy
#pragma warning restore CA1852
    {
        public object? Real { get; set; }

        public bool CanDelete { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name == "DeleteAsync" && !CanDelete
                ? throw new IOException("The disk is full.")
                : targetMethod.Invoke(Real, args);
    }

    /// <summary>Holds each job of a listener back, then makes it fail, and then lets it work.
    /// </summary>
    private sealed class Faults
    {
        private readonly ConcurrentDictionary<string, TaskCompletionSource> _starts = new();
        private readonly ConcurrentDictionary<string, bool> _retried = new();
        private volatile bool _isRepaired;

        public Job Decorate(Job job)
        {
            var attempts = 0;
            return job.Package is null || _isRepaired
                ? job
                : job with { Run = RunAsync, RetryDelay = TimeSpan.FromMilliseconds(100) };

            async Task RunAsync(CancellationToken stop)
            {
                await StartOf(job.Name).Task.WaitAsync(stop);
                if (++attempts > 1)
                {
                    _retried[job.Name] = true;
                }

                if (!_isRepaired)
                {
                    throw new InvalidOperationException(JobFaults.ReasonOf(job.Name));
                }

                await job.Run(stop);
            }
        }

        public Task FailRepeatedlyAsync(string job)
        {
            StartOf(job).SetResult();
            return Brokers.UntilAsync(() => _retried.ContainsKey(job));
        }

        public void RepairAll() => _isRepaired = true;

        private TaskCompletionSource StartOf(string job) =>
            _starts.GetOrAdd(job, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
    }
}
