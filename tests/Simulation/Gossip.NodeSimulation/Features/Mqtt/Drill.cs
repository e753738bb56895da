using Gossip.Mqtt;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>
/// Checks that connected nodes behave like one broker. It plays one of the <see cref="Drills"/> at
/// the nodes of its step in turn, with clients and names of its own, and gives up at a fault.
/// </summary>
internal sealed class Drill(MqttFeature mqtt, Command step)
{
    public const string Prefix = "drill";

    /// <summary>Wills and keep-alives depend on jobs that run periodically.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private static readonly Situation Outlasted = new("mqtt: a drill continued after the faults");

    private readonly SortedDictionary<string, DrillClient> _clients = new(StringComparer.Ordinal);
    private bool _hasRecovered;
    private int _turn;

    private World World => mqtt.World;

    private string Id => $"{Prefix}{step.Number("n")}";

    /// <summary>What was stored before the faults needs its disks, and clocks that keep it.
    /// </summary>
    private bool IsDisturbed => World.IsFinished || (_hasRecovered
        ? World.Accidents.Include(FaultKinds.DiskLoss | FaultKinds.Clock)
        : World.Accidents.Include(FaultKinds.Any));

    private bool AreAllReady =>
        mqtt.Machines.All(machine => machine.Serving is { } node && World.Health.IsReady(node));

    private IEnumerable<string> Arrivals =>
        _clients.SelectMany(client => client.Value.Arrivals.Select(text => $"{client.Key} {text}"));

    public async Task RunAsync()
    {
        if (step.Text("name") == Drills.Rights && !mqtt.HasPasswords)
        {
            return;
        }

        while (!AreAllReady && !IsDisturbed)
        {
            await Task.Delay(Disturbances.Replication, World.Clients.Clock);
        }

        var script = Drills.All.Single(drill => drill.Name == step.Text("name")).Script;
        foreach (var line in $"p connect v5 clean > p new; {script}".Split([';', '\n']))
        {
            if (IsDisturbed || !await TryPlayAsync(line.Trim()))
            {
                break;
            }
        }

        LeaveAll();
    }

    private async Task<bool> TryPlayAsync(string line)
    {
        var parts = line.Split(" > ");
        var words = parts[0].Split(' ', 2);
        var expected = parts is [_, var list] ? list.Split(", ") : [];
        await ActAsync(words[0], Command.Parse(words[1]));
        var givesUpAt = World.Now + Patience;
        do
        {
            await Task.Delay(Disturbances.Replication, World.Clients.Clock);
        }
        while (Arrivals.Count() < expected.Length && World.Now < givesUpAt);

        var text = $"'{line}' of {Id} got [{string.Join(", ", Arrivals)}].";
        var isRight = Arrivals.SequenceEqual(expected);
        World.Trace.Add("mqtt", text);
        if (!isRight && !IsDisturbed)
        {
            mqtt.Fail($"drill.{step.Text("name")}", text);
        }

        _clients.Values.ToList().ForEach(client => client.Arrivals.Clear());
        return isRight;
    }

    private async Task ActAsync(string connection, Command action)
    {
        var client = $"{Id}-{connection[0]}";
        switch (action.Name)
        {
            case "connect":
                var isVersion5 = action.Has("v5") || step.Has("v5");
                var socket = World.Network.Connect(SimulatedEndpoints.AddressOf(NextMachine()));
                _clients[connection] = new(new(socket, isVersion5), $"{Prefix}/{Id}/", action);
                World.Clients.Start(() => _clients[connection].RunAsync(client, mqtt.HasPasswords));
                break;
            case "disconnect" or "delete":
                var instance = NextMachine().Serving;
                instance?.Start(() => Calls.TryAsync(() => ManageAsync(instance, client, action)));
                break;
            case "wait":
                await Task.Delay(action.Duration("for"), World.Clients.Clock);
                break;
            case "recover":
                LeaveAll();
                await mqtt.Recovered;
                _hasRecovered = true;
                World.Ledger.Count(Outlasted, !IsDisturbed && World.Accidents.All.Count > 0);
                break;
            default:
                _clients[connection].Act(action);
                break;
        }
    }

    private async Task ManageAsync(Instance instance, string client, Command action)
    {
        var listener = instance.Services.GetRequiredService<MqttListener>();
        var user = mqtt.HasPasswords ? Passwords.User : null;
        await (action.Name == "delete"
            ? listener.DeleteSessionAsync(client, user)
            : listener.DisconnectClientAsync(client, user));
    }

    private Machine NextMachine()
    {
        var nodes = step.List("at");
        return World.GetMachine(nodes[_turn++ % nodes.Length]);
    }

    private void LeaveAll() =>
        _clients.Values.ToList().ForEach(client => client.Act(new("leave", [])));
}
