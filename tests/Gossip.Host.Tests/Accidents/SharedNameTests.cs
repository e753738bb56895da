using System.Net;
using System.Net.Sockets;
using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;
using static Gossip.Host.Tests.Accidents.AccidentRig;

namespace Gossip.Host.Tests.Accidents;

/// <summary>Three processes have the address of one load balancer as their only bootstrap.
/// </summary>
[Slow]
[Row("G35")]
public sealed class SharedNameTests
{
    [ShellFact("true")]
    public async Task Replicas_meet_although_each_has_first_reached_itself()
    {
        using var rig = new AccidentRig();
        await using var balancer = new Balancer();
        string[] names = ["a", "b", "c"];
        var ports = Ports.Find(names.Length);
        List<RunningBuild> replicas = [];
        foreach (var (name, port) in names.Zip(ports))
        {
            // The earlier replicas must not meet this one through the balancer yet.
            await Task.WhenAll(replicas.Select(replica => replica.SignalAsync("STOP")));
            var ended = balancer.RouteTo([port]);
            var replica =
                await rig.StartMemberAsync(name, balancer.Address, listen: $"127.0.0.1:{port}");
            await ended.WaitAsync(GossipProcess.Deadline);
            await replica.PublishAsync(News, name);
            replicas.Add(replica);
        }

        _ = balancer.RouteTo(ports);
        await Task.WhenAll(replicas.Select(replica => replica.SignalAsync("CONT")));

        foreach (var replica in replicas)
        {
            await replica.ExpectAsync(News, names);
            await ExpectProblemsAsync(replica);
        }
    }

    /// <summary>A TCP proxy that sends its connections to some local ports in turn.</summary>
    private sealed class Balancer : IAsyncDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly CancellationTokenSource _stop = new();
        private readonly Task _accepting;
        private volatile Route _route = new([0], new());

        public Balancer()
        {
            _listener.Start();
            _accepting = AcceptAsync();
        }

        public string Address => $"{_listener.LocalEndpoint}";

        /// <summary>Returns a task that completes when a connection to these ports has ended.
        /// </summary>
        public Task RouteTo(int[] ports)
        {
            _route = new(ports, new(TaskCreationOptions.RunContinuationsAsynchronously));
            return _route.Ended.Task;
        }

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await _accepting.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
                | ConfigureAwaitOptions.ContinueOnCapturedContext);
            _listener.Dispose();
            _stop.Dispose();
        }

        private async Task AcceptAsync()
        {
            for (var turn = 0; ; turn++)
            {
                var client = await _listener.AcceptTcpClientAsync(_stop.Token);
                _ = ForwardAsync(client, _route, turn, _stop.Token);
            }
        }

        private static async Task ForwardAsync(
            TcpClient client, Route route, int turn, CancellationToken stop)
        {
            using (client)
            {
                using var server = new TcpClient();
                var port = route.Ports[turn % route.Ports.Length];
                await server.ConnectAsync(IPAddress.Loopback, port, stop);
                await Task.WhenAny(
                    client.GetStream().CopyToAsync(server.GetStream(), stop),
                    server.GetStream().CopyToAsync(client.GetStream(), stop));
                route.Ended.TrySetResult();
            }
        }

        private sealed record Route(int[] Ports, TaskCompletionSource Ended);
    }
}
