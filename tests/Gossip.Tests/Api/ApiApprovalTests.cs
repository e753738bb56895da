using Gossip.Actors.Node;

namespace Gossip.Tests.Library;

/// <summary>
/// Is the public surface what was agreed? A change of it shows in review: run these tests with
/// GOSSIP_APPROVE=1 to rewrite the file, and commit it only if the change is meant.
/// </summary>
public sealed class ApiApprovalTests
{
    [Theory]
    [InlineData("Gossip.Actors")]
    [InlineData("Gossip.TestKit")]
    public void The_public_surface_is_the_approved_one(string package)
    {
        var surface = PublicSurface.Of(System.Reflection.Assembly.Load(package));
        var file = $"tests/Gossip.Tests/Api/{package}.api.txt";

        var approved = ApprovedFile.ReadOrApprove(file, surface).Split('\n');
        var now = surface.Split('\n');
        var changes = approved.Except(now).Select(line => $"- {line.Trim()}")
            .Concat(now.Except(approved).Select(line => $"+ {line.Trim()}"))
            .ToArray();
        Assert.True(
            approved.SequenceEqual(now),
            "The public surface changed. If it is meant: GOSSIP_APPROVE=1 dotnet test "
            + $"tests/Gossip.Tests --filter ApiApproval\n{string.Join('\n', changes)}");
    }

    [Fact]
    public void A_new_member_changes_the_surface()
    {
        var surface = PublicSurface.Of(typeof(Gossip.Actors.GossipNode).Assembly);
        Assert.Contains("abstract class Gossip.Actors.TopicActor", surface,
            StringComparison.Ordinal);
        Assert.Contains("protected Void Publish(Gossip.Actors.Protocol.Payload payload)", surface,
            StringComparison.Ordinal);
        Assert.DoesNotContain(nameof(NodeSupervisor), surface,
            StringComparison.Ordinal);
    }
}
