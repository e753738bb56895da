using Gossip.Mqtt.Sessions.Handover;
using Gossip.Mqtt.Topics;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>
/// Runs the handover of one client id at several listeners, with arbitrary clocks and delays.
/// </summary>
[Row("G36")]
[Slow]
public sealed class HandoverSimulationTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_client_that_waits_for_each_connack_always_keeps_its_last_connection(int listeners)
    {
        for (var seed = 0; seed < 1000; seed++)
        {
            var world = new World(listeners, new(seed));
            Connection? last = null;
            for (var connects = 0; connects < 6; connects++)
            {
                last = world.Connect();
                while (!last.IsOpen)
                {
                    Assert.True(world.TryStep(), $"Seed {seed} is stuck.");
                }
            }

            world.Finish();
            Assert.Same(last, Assert.Single(world.Live));
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Connections_that_race_are_never_open_together_and_one_survives(int listeners)
    {
        for (var seed = 0; seed < 3000; seed++)
        {
            var random = new Random(seed);
            var world = new World(listeners, random);
            for (var connects = 0; connects < 4 + (seed % 5); connects++)
            {
                world.Connect();
                for (var steps = random.Next(8); steps > 0; steps--)
                {
                    world.TryStep();
                }
            }

            world.Finish();
            Assert.True(world.Live.ToList() is [{ IsOpen: true }], $"Seed {seed} has no winner.");
        }
    }

    private sealed class Connection(int listener, HandoverAttempt attempt, Connection? earlier)
    {
        public int Listener => listener;

        public HandoverAttempt Attempt => attempt;

        public Connection? Earlier => earlier;

        public bool IsOpen { get; set; }

        public bool MustEnd { get; set; }

        public bool HasEnded { get; set; }

        public bool FollowsEarlier => earlier is not { HasEnded: false };
    }

    /// <summary>Does what the listeners do around their machines.</summary>
    private sealed class World(int listeners, Random random)
    {
        private static readonly ClientKey Client = new("", "c");

        private readonly HandoverMachine[] _machines =
            [.. Enumerable.Range(0, listeners).Select(id => new HandoverMachine(id))];

        private readonly Dictionary<(int From, int To), Queue<HandoverMessage>> _links = [];
        private readonly List<Connection> _connections = [];

        public IEnumerable<Connection> Live => _connections.Where(c => !c.HasEnded);

        public Connection Connect()
        {
            var at = random.Next(listeners);
            var others = Enumerable.Range(0, listeners).Where(id => id != at).ToList();
            var earlier = NewestAt(at);
            earlier?.MustEnd = true;
            var attempt =
                _machines[at].Begin(Client, random.Next(10), others.Select(id => (long)id));
            others.ForEach(other => Send(attempt.Request, other));
            _connections.Add(new(at, attempt, earlier));
            return _connections[^1];
        }

        public void Finish()
        {
            while (TryStep())
            {
            }
        }

        /// <summary>There are no timeouts, so connections that wait for each other stay stuck.
        /// </summary>
        public bool TryStep()
        {
            var steps = FindSteps().ToList();
            if (steps.Count == 0)
            {
                return false;
            }

            steps[random.Next(steps.Count)]();
            Assert.InRange(Live.Count(connection => connection.IsOpen), 0, 1);
            return true;
        }

        private IEnumerable<Action> FindSteps()
        {
            foreach (var (link, queue) in _links.Where(link => link.Value.Count > 0))
            {
                yield return () => Deliver(queue.Dequeue(), link.To);
            }

            foreach (var connection in Live)
            {
                if (connection is { IsOpen: true, MustEnd: true })
                {
                    yield return () => End(connection);
                }
                else if (connection
                    is { IsOpen: false, FollowsEarlier: true, Attempt.Awaited.Count: 0 })
                {
                    yield return () => Open(connection);
                }
            }
        }

        private void Deliver(HandoverMessage message, int to)
        {
            if (message is not HandoverRequest request)
            {
                _machines[to].Receive((HandoverAnswer)message);
                return;
            }

            var (yields, answer) = _machines[to].Receive(request);
            NewestAt(to)?.MustEnd |= yields;
            if (answer is not null)
            {
                Send(answer, (int)request.From);
            }
        }

        private void Open(Connection connection)
        {
            connection.IsOpen = true;
            HandoverMachine.Establish(connection.Attempt, random.Next(10));
        }

        private void End(Connection connection)
        {
            connection.HasEnded = true;
            foreach (var answer in _machines[connection.Listener].End(connection.Attempt))
            {
                Send(answer, (int)answer.To);
            }
        }

        private Connection? NewestAt(int listener) =>
            Live.LastOrDefault(connection => connection.Listener == listener);

        private void Send(HandoverMessage message, int to)
        {
            _links.TryAdd(((int)message.From, to), []);
            _links[((int)message.From, to)].Enqueue(message);
        }
    }
}
