using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation.SignalR;

/// <summary>
/// A hub with the backplane. Each user keeps a connection to each instance, which a step names as
/// in "user=ann on=B". With "former", it means the last one that was closed. A new connection
/// joins the group "red".
/// </summary>
internal sealed class SignalRFeature : Feature
{
    public static readonly string[] Users = ["ann", "bob"];

    private readonly List<Connection> _connections = [];
    private readonly HubCaller _caller;
    private readonly DeliveryChecks _checks;

    public SignalRFeature()
    {
        _caller = new(this);
        _checks = new(this);
    }

    public override string Name => "signalr";

    public override void Plan(Planner plan) => new SignalRPlan(plan).AddSteps();

    public override void AddServices(Instance instance, IServiceCollection services) =>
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
        switch (step.Verb, FindConnections(step))
        {
            case ("send", var named):
                StartAt(step, instance => _caller.SendAsync(instance, step, named));
                break;
            case ("reconnect", [var connection]):
                connection.Instance.Process.Post(connection.Client.Close);
                break;
            case (_, [var connection]):
                StartAt(step, instance => _caller.CallAsync(instance, step, connection));
                break;
        }
    }

    /// <summary>A last message shows that each instance still reaches all clients.</summary>
    public override void OnHealed()
    {
        foreach (var instance in Machines.Select(machine => machine.Serving).OfType<Instance>())
        {
            instance.Start(() => _caller.SendAsync(instance, Command.Parse("send"), []));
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

    private List<Connection> FindConnections(Command step) =>
    [
        .. from name in step.Has("on") ? step.List("on") : []
           let machine = World.Balance(name)
           let found = _connections.FindLast(connection => connection.Instance.Machine == machine
               && connection.User == step.Text("user")
               && (connection.ClosedAt is not null || !step.Has("former")))
           where found is not null
           select found,
    ];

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
            var isDismissed = !connection.Client.HasLeft;
            if (isDismissed)
            {
                _checks.CheckClosingByHub(connection);
            }

            await instance.DelayAsync(1.Seconds());
            if (isDismissed)
            {
                _checks.CheckReport(connection);
            }
        }
    }

    private void Handle(Connection connection, InvocationMessage call)
    {
        var instance = connection.Instance;
        if (call is { Target: ChatHub.Receive, Arguments: [int number, string padding] })
        {
            if (padding.Length > 0 && padding != HubCaller.Padding)
            {
                Fail("damaged", $"{connection} got broadcast {number} with other content.");
            }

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
