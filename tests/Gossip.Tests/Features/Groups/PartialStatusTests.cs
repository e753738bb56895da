using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Gossip.Simulation;
using Xunit.Abstractions;

namespace Gossip.Tests.Groups;

/// <summary>Four nodes in a line and in virtual time, with a group that has many old logs.
/// </summary>
[Row("G23")]
[Slow]
public sealed class PartialStatusTests(ITestOutputHelper output)
{
    private static readonly GroupId Group = new(TopicId.OfPublic(new("news")), "g");
    private static readonly SimulatedKeys[] Keys = [new(1), new(2), new(3), new(4)];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Old_logs_add_little_traffic_and_work(bool isBusy)
    {
        var (young, aged) = (Measure(3), Measure(3000));

        output.WriteLine($"Bytes sent and allocated: {young} young, {aged} aged");
        Assert.InRange(aged.Sent, 1, 1.5 * young.Sent);
        Assert.InRange(aged.Allocated, 1, 2 * young.Allocated);

        (long Sent, long Allocated) Measure(int logs)
        {
            var line = new Line(logs);
            var (sent, allocated) = (line.BytesSent, GC.GetAllocatedBytesForCurrentThread());
            for (var step = 0; step < 300; step++)
            {
                if (isBusy)
                {
                    line.Handle(0, log: step % 3, last: 20 + step);
                }

                line.Run(0.1);
            }

            return (line.BytesSent - sent, GC.GetAllocatedBytesForCurrentThread() - allocated);
        }
    }

    [Fact]
    public void Lost_statuses_need_no_complete_one()
    {
        var (line, random) = (new Line(3000), new Random(1));
        var complete = line.CompleteStatuses;
        line.Loses = _ => random.Next(5) == 0;
        for (var log = 0; log < 60; log++)
        {
            line.Handle(0, log, last: 20);
            line.Run(0.3);
        }

        line.Run(5);

        line.AssertAgreement();
        Assert.Equal(complete, line.CompleteStatuses);
    }

    [Fact]
    public void A_node_that_missed_changes_uses_no_status_until_it_has_a_complete_one()
    {
        var line = new Line(3000) { Loses = sent => sent.To == 3 };
        for (var log = 0; log < 20; log++)
        {
            line.Handle(0, log, last: 20);
            line.Run(1);
        }

        line.Loses = sent => sent.To == 3 && !sent.Status.IsPartial;
        line.Run(5);
        Assert.Single(line.Views[3].Workers);

        line.Loses = _ => false;
        line.Run(5);
        line.AssertAgreement();
    }

    [Fact]
    public void An_empty_worker_claims_nothing_while_it_lacks_the_status_of_another()
    {
        var line = new Line(3000);
        line.Loses = sent => sent.Status.Node == Keys[0].Self && !sent.Status.IsPartial;
        line.Replace(3);
        line.Run(8);
        Assert.Equal(0UL, Assert.Single(line.Views[3].Workers).Claims);

        line.Loses = _ => false;
        line.Run(5);
        line.AssertAgreement();
    }

    [Fact]
    public void A_reset_that_takes_back_a_few_logs_reaches_all_nodes()
    {
        var line = new Line(3000);
        for (var round = 0; round < 2; round++)
        {
            var progress = line.Views[0].State.Progress;
            var less = progress.WithoutLogsOf(new([.. progress.Logs.Take(2)]));
            line.Tell(0, new GroupCall.Reset(Group, default, less));
            line.Run(15);

            Assert.All(line.Views, view => Assert.Equal(less, view.State.Progress));
        }
    }

    /// <summary>
    /// The nodes at both ends run workers. Of each log, the group has lost slots 1 to 5, skipped 6
    /// and 7, and handled 8 to 10.
    /// </summary>
    private sealed class Line
    {
        private readonly VirtualTime _time = new();
        private readonly Draw _draw = new(1);
        private readonly GroupCoordinator[] _machines = new GroupCoordinator[Keys.Length];
        private readonly Dictionary<Link, int> _lowerEnds = [];
        private readonly LogId[] _logs;

        public Line(int logs)
        {
            _logs =
            [
                .. Enumerable.Range(1, logs)
                    .Select(i => new LogId(Keys[0].Self, (ulong)i, default)),
            ];
            Start(0);
            var state = new GroupState { Lost = InAll(new(1, 5)), Progress = InAll(new(8, 10)) };
            Tell(0, new GroupSignal.Restored(Group, state.Create(new(1, 1, InAll(new(6, 7))))));
            for (var node = 1; node < Keys.Length; node++)
            {
                Replace(node);
            }

            Run(30);
            AssertAgreement();
        }

        public GroupView[] Views { get; } = new GroupView[Keys.Length];

        public Predicate<(int To, GroupStatus Status)>? Loses { get; set; }

        public long BytesSent { get; private set; }

        public int CompleteStatuses { get; private set; }

        /// <summary>Starts the last node with an empty disk.</summary>
        public void Replace(int node)
        {
            foreach (var (old, _) in _lowerEnds.Where(link => link.Value == node - 1))
            {
                Tell(node - 1, new Signal.PeerDown(old, "closed"));
            }

            Start(node);
            var link = new Link(_lowerEnds.Count + 1);
            _lowerEnds[link] = node - 1;
            foreach (var (one, other) in new[] { (node, node - 1), (node - 1, node) })
            {
                Tell(one, new Signal.Subscribed(link, Keys[other].Self, Group.Topic, true)
                {
                    TakesPartInGroups = true,
                });
            }
        }

        public void Handle(int node, int log, long last)
        {
            var state = Views[node].State;
            var more = state.Progress.Add(MessageRange.Of(LogKey.Of(_logs[log]), new(8, last)));
            Tell(node, new GroupSignal.Restored(Group, state with { Progress = more }));
        }

        public void AssertAgreement() => Assert.All(Views, view =>
        {
            Assert.True(GroupSets.Of(Views[0].State) == GroupSets.Of(view.State));
            Assert.Equal(0, view.State.LostEntries);
            Assert.Equal(2, view.Workers.Length);
            Assert.Equal(view.Workers[0].Granted, ~view.Workers[1].Granted);
        });

        public void Run(double seconds) =>
            _time.RunUntil(_time.Now + TimeSpan.FromSeconds(seconds), () => false);

        public void Tell(int node, Signal signal)
        {
            var (outbox, now) = (new Outbox(), _time.Now);
            _machines[node].Handle(signal, new(now, 1000 + (long)now.TotalMilliseconds), outbox);
            foreach (var effect in outbox.Drain())
            {
                switch (effect)
                {
                    case Effect.Tell(Signal.Send(var link, GossipMessage.GroupReport report)):
                        Send(node, link, report);
                        break;
                    case Effect.After(var delay, var timer):
                        TellLater(node, delay, timer);
                        break;
                    case GroupEffect.Changed(var view):
                        Views[node] = view;
                        break;
                    case Effect.Refuse(_, var detail):
                        Assert.Fail(detail);
                        break;
                }
            }
        }

        private MessageFrontier InAll(SeqRange slots) =>
            MessageFrontier.Of(_logs.Select(log => MessageRange.Of(LogKey.Of(log), slots)));

        private void Start(int node)
        {
            _machines[node] = new(new(Keys[node].Self, 0, "", ""), Keys[node], _draw.Number);
            Tell(node, new Signal.SlotsMissing(
                Group.Topic, _logs.ToImmutableDictionary(log => log, _ => IntervalSet.UpTo(9))));
            if (node is 0 or 3)
            {
                var settings = new ConsumerGroupOptions().ToSettings(Keys[node].Self);
                Tell(node, new GroupCall.Join(Group, default, settings));
            }
        }

        private void Send(int from, Link link, GossipMessage.GroupReport report)
        {
            var to = _lowerEnds[link] == from ? from + 1 : from - 1;
            BytesSent += report.Status.Length + report.Signature.Length;
            CompleteStatuses += report.Label is { IsPartial: false } ? 1 : 0;
            if (Loses is null || report.Request != StatusRequest.None
                || !GroupStatusFormat.TryDecode(report.Status, out var status)
                || !Loses((to, status)))
            {
                var bytes = Google.Protobuf.MessageExtensions.ToByteArray(
                    GroupReportFormat.Encode(report, Google.Protobuf.ByteString.Empty));
                var received = GroupReportFormat.Decode(Group.Topic, bytes);
                TellLater(
                    to, TimeSpan.FromMilliseconds(1),
                    new Signal.Received(link, Keys[from].Self, received, 0));
            }
        }

        private void TellLater(int node, TimeSpan delay, Signal signal)
        {
            var process = _machines[node];
            _time.In(delay, () =>
            {
                if (_machines[node] == process)
                {
                    Tell(node, signal);
                }
            });
        }
    }
}
