using Gossip.Tests.Library;

namespace Gossip.Mqtt.Tests;

/// <summary>If a change is intended, GOSSIP_APPROVE=1 rewrites the approved file.</summary>
public sealed class ApiApprovalTests
{
    private const string Approved = "tests/Gossip.Mqtt.Tests/Gossip.Mqtt.api.txt";

    [Fact]
    public void The_public_surface_is_the_approved_one()
    {
        var surface = PublicSurface.Of(typeof(MqttListener).Assembly);

        Assert.Equal(ApprovedFile.ReadOrApprove(Approved, surface), surface);
    }
}
