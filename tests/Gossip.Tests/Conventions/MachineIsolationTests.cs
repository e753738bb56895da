using System.Reflection;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Tests.Nodes;

namespace Gossip.Tests;

/// <summary>
/// Follows the fields of the state machines in running nodes, also through delegates, to show that
/// they can learn of the node's state only from signals.
/// </summary>
[Row("G33")]
public sealed class MachineIsolationTests
{
    private const BindingFlags Fields = BindingFlags.DeclaredOnly | BindingFlags.Instance
        | BindingFlags.Public | BindingFlags.NonPublic;

    [Fact]
    public async Task No_state_machine_can_reach_the_state_of_its_node()
    {
        await using var cluster = new Cluster();
        var first = await cluster.StartAsync("first", Exchanging);
        var second = await cluster.StartAsync("second", Exchanging, first);
        await first.JoinPublicAsync(new("memory:prices"));
        await using var worker = await first.Groups.JoinAsync(Cluster.Topic.Value, "billing");
        await Cluster.PublishAsync(first, "one");
        await Cluster.ConvergeAsync(1, first, second);

        var machines = ListMachines(first).ToList();

        Assert.Equal(
            typeof(IStateMachine).Assembly.GetTypes()
                .Where(type => type.IsClass && type.IsAssignableTo(typeof(IStateMachine)))
                .Except([typeof(RejectedSession)]).Select(type => type.Name).Order(),
            machines.Select(machine => machine.GetType().Name).Distinct().Order());
        Assert.Equal("", string.Join('\n', machines.SelectMany(FindLiveState).Distinct()));

        static GossipOptions Exchanging(GossipOptions usual) => usual with { Discovery = new() };
    }

    [Fact]
    public void The_search_finds_state_behind_a_delegate()
    {
        var facts = new NodeFacts();
        Func<bool> read = () => facts.HasDeliveredAny;

        var path = Assert.Single(FindLiveState(read));

        Assert.EndsWith(nameof(NodeFacts), path, StringComparison.Ordinal);
    }

    private static IEnumerable<object> ListMachines(GossipNode node) =>
        from route in ((NodeCore)Read(node, "_node")).Frame.Router.All
        let actor = Read(((ActorRefWithCell)route.Actor).Underlying, "Actor")
        select Read(actor, "StateMachine");

    private static object Read(object owner, string name)
    {
        const BindingFlags Any = BindingFlags.Instance | BindingFlags.NonPublic;
        return owner.GetType().GetField(name, Any)?.GetValue(owner)
            ?? owner.GetType().GetProperty(name, Any)!.GetValue(owner)!;
    }

    /// <summary>Returns the path to each object that is neither pure nor a plain value.</summary>
    private static IEnumerable<string> FindLiveState(object machine)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        Queue<(object? Value, string Path)> open = new([(machine, machine.GetType().Name)]);
        while (open.TryDequeue(out var next))
        {
            // A machine asks the signer and the rate limits of a peer for results, not for facts.
            if (next.Value is not { } value || value is ISigner or IPeerRateLimiter
                || value is string or MemberInfo or Pointer
                || value.GetType().IsPrimitive || !seen.Add(value))
            {
                continue;
            }

            if (IsLive(value.GetType()))
            {
                yield return $"{next.Path}: {value.GetType().Name}";
                continue;
            }

            foreach (var (name, part) in ListParts(value))
            {
                open.Enqueue((part, $"{next.Path}.{name}"));
            }
        }
    }

    private static IEnumerable<(string Name, object? Part)> ListParts(object value) => value switch
    {
        Delegate call => call.GetInvocationList().Select(each => (each.Method.Name, each.Target)),
        byte[] or long[] => [],
        Array items => items.Cast<object?>().Select(item => ("item", item)),
        _ => from type in ListBases(value.GetType())
             from field in type.GetFields(Fields)
             select (field.Name, field.GetValue(value)),
    };

    private static IEnumerable<Type> ListBases(Type? type) =>
        type is null ? [] : [type, .. ListBases(type.BaseType)];

    private static bool IsLive(Type type) => type.Namespace?.Split('.') switch
    {
        ["System", "Collections", "Concurrent"] or ["System", "Threading", ..] => true,
        ["Akka", ..] => true,
        ["Gossip", "Actors", "Protocol", ..] or [.., "Rules"] => false,
        ["Gossip", "Actors", "Api", "Options"] or ["Gossip", "Actors", "Platform"] => false,

        // The public types are settings and values.
        ["Gossip", "Actors", ..] => !type.IsPublic || type == typeof(GossipNode),
        _ => false,
    };
}
