using System.Text.RegularExpressions;
using Akka.Actor;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Problems;

/// <summary>Compares the tree in the architecture page with the actors that really run.</summary>
[Row("G33")]
[Slow]
public sealed partial class ActorTreeTests
{
    [Fact]
    public async Task The_page_shows_every_actor_of_a_running_node_and_no_other()
    {
        await using var rig = await NodeWithEveryJob.StartAsync();
        await using var cluster = new Cluster(onDisk: false);
        var member = await cluster.StartAsync("member", options => options with { Cluster = true });
        var documented = ReadTree().ToList();

        var running = ActorsOf(rig.App.Node.System).Concat(ActorsOf(member.System)).ToList();

        Assert.DoesNotContain(running, actor => !documented.Exists(row => row.Matches(actor)));
        Assert.DoesNotContain(documented, row => !running.Exists(row.Matches));
        Assert.Equal(
            NodeWithEveryJob.DocumentedJobs,
            running.Where(actor => actor.Class == "JobActor")
                .Select(actor => actor.Path.Split('/')[^1].Split(':', ',')[0])
                .Distinct().Order(StringComparer.Ordinal));
    }

    /// <summary>Akka.NET's own actors have no such name, nor have those of the application.
    /// </summary>
    private static IEnumerable<Actor> ActorsOf(ActorSystem system)
    {
        var guardians = (ExtendedActorSystem)system;
        return new[] { guardians.Guardian, guardians.SystemGuardian }.SelectMany(ChildrenOf)
            .Where(actor => actor.Path.Name.StartsWith("gossip", StringComparison.Ordinal))
            .SelectMany(WithDescendants);
    }

    private static IEnumerable<IActorRef> ChildrenOf(IActorRef actor) =>
        ((ActorRefWithCell)actor).Children;

    private static IEnumerable<Actor> WithDescendants(IActorRef actor) =>
        ChildrenOf(actor).SelectMany(WithDescendants).Prepend(new(
            actor.Path.ToStringWithoutAddress(),
            ((ActorRefWithCell)actor).Underlying.Props.Type.Name));

    /// <summary>A name in capitals stands for any name, and so does the class "yours".</summary>
    private static IEnumerable<DocumentedActor> ReadTree()
    {
        var picture = SourceTree.Read(NodeWithEveryJob.Page).Split("```")[1];
        var parents = new List<string>();
        foreach (Match line in TreeLine().Matches(picture))
        {
            var depth = line.Groups["indent"].Length / 3;
            var name = line.Groups["name"].Value;
            parents.RemoveRange(depth, parents.Count - depth);
            parents.Add(char.IsUpper(name[0]) ? "[^/]+" : Regex.Escape(name));
            yield return new(string.Join('/', parents), line.Groups["class"].Value);
        }
    }

    [GeneratedRegex(
        @"^(?:(?<indent>[│├└─ ]+)(?<name>[\w-]+)|(?<name>/\S+)) +(?<class>\w+)",
        RegexOptions.Multiline)]
    private static partial Regex TreeLine();

    private sealed record Actor(string Path, string Class);

    private sealed record DocumentedActor(string PathPattern, string Class)
    {
        public bool Matches(Actor actor) => Regex.IsMatch(actor.Path, $"^{PathPattern}$")
            && (Class == "yours" || Class == actor.Class);
    }
}
