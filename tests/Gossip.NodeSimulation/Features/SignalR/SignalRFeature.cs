using Gossip.Actors.Hosting;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation.SignalR;

/// <summary>
/// A hub with the backplane. Each user keeps a connection to each instance, which a step names as
/// in "user=ann on=B". A new connection joins the group "red".
/// </summary>
internal sealed class SignalRFeature : Feature
{
    private static readonly string[] Users = ["ann", "bob"];

    private readonly List<Connection> _connections = [];
    private readonly HubCaller _caller;
    private readonly DeliveryChecks _checks;

    public SignalRFeature()
    {
        _caller = new(this);
        _checks = new(this);
    }

    public override string Name => "signalr";

    public override void Plan(Planner plan)
    {
        var dice = plan.Dice;
        foreach (var at in plan.PickMoments(30, 60))
        {
            var (node, user) = ($"at={plan.PickMember()}", $"user={dice.Pick(Users)}");
            var home = plan.PickMember();
            var connection = $"{user} on={home}";
            var group = $"group={dice.Pick("red", "red", "blue")}";
            plan.Add(at, dice.Chance(0.6)
                ? $"send {node} {dice.Pick("", group, group, user, connection)}"
                : dice.Pick(
                    $"join {node} {connection} {group}", $"leave {node} {connection} {group}",
                    $"invoke {node} {connection}", $"reconnect {connection}"));
            if (dice.Chance(0.1))
            {
                // The message is still on its way when the client joins.
                plan.Add(at, $"send {node} group=blue");
                plan.Add(at + 0.001, $"join at={home} {connection} group=blue");
            }
        }
    }

    public override void AddServices(
        Instance instance, GossipBuilder gossip, IServiceCollection services) =>
        services.AddSignalR().AddGossipBackplane(options => options.ApplicationName = "chat");

    public override void OnStarted(Instance instance)
    {
        foreach (var user in Users)
        {
            instance.Start(() => KeepConnectedAsync(instance, user));
        }
    }

    public override void Execute(Command step)
    {
        switch (step.Verb, FindConnection(step))
        {
            case ("send", var connection):
                StartAt(step, instance => _caller.SendAsync(instance, step, connection));
                break;
            case ("reconnect", { } connection):
                connection.Instance.Process.Post(connection.Client.Close);
                break;
            case (_, { } connection):
                StartAt(step, instance => _caller.CallAsync(instance, step, connection));
                break;
        }
    }

    /// <summary>A last message shows that each instance still reaches all clients.</summary>
    public override void OnHealed()
    {
        foreach (var instance in Machines.Select(machine => machine.Serving).OfType<Instance>())
        {
            instance.Start(() => _caller.SendAsync(instance, Command.Parse("send")));
        }
    }

    public override IEnumerable<Finding> FindUnmet()
    {
        var losses =
            from connection in _connections
            from message in _caller.Broadcasts
            select _checks.FindLoss(connection, message);
        var openCalls =
            from connection in _connections
            from call in connection.Calls
            where call is { HasEnded: false, Caller.IsServing: true }
            select Describe("never-ended", $"'{call.Step}' has no result.");
        var unwelcomed =
            from connection in _connections
            where connection is { WelcomedAt: null, ClosedAt: null }
            select Describe("never-connected", $"The hub has not accepted {connection}.");
        return losses.OfType<Finding>().Concat(openCalls).Concat(unwelcomed);
    }

    private Connection? FindConnection(Command step)
    {
        var machine = step.Has("on") ? World.Balance(step.Text("on")) : null;
        return _connections.FindLast(connection =>
            connection.Instance.Machine == machine && connection.User == step.Text("user"));
    }

    private async Task KeepConnectedAsync(Instance instance, string user)
    {
        while (instance.IsServing)
        {
            var id = $"{user}-{instance}-{_connections.Count}";
            var connection = new Connection(id, user, instance, World.Now);
            _connections.Add(connection);
            instance.Process.Exited += () => connection.ClosedAt ??= World.Now;
            await connection.Client.RunAsync(instance, call => Handle(connection, call));
            connection.ClosedAt = World.Now;
            instance.Note($"{connection} is closed");
            if (!connection.Client.HasLeft)
            {
                _checks.CheckClosingByHub(connection);
            }

            await instance.DelayAsync(1.Seconds());
        }
    }

    private void Handle(Connection connection, InvocationMessage call)
    {
        var instance = connection.Instance;
        if (call is { Target: ChatHub.Receive, Arguments: [int number] })
        {
            var message = _caller.Broadcasts[number];
            instance.Note($"{connection} got {message}");
            _checks.CheckArrival(connection, message);
            connection.Received.Add((message, World.Now));
        }
        else if (call.Target == ChatHub.Welcome)
        {
            connection.WelcomedAt = World.Now;
            var join = Command.Parse("join group=red");
            instance.Start(() => _caller.CallAsync(instance, join, connection));
        }
    }
}
