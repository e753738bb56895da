using Gossip.Actors.Protocol;

namespace Gossip.Tests.Runtime;

[Row("G9")]
public sealed class PeerBookActorTests : ActorTestKit
{
    private const string Address = "peer:1";
    private static readonly MachineId Id = new MachineId.PeerBook();

    [Fact]
    public async Task After_a_failed_dial_it_shows_the_reason_and_its_timer_dials_again()
    {
        await StartAsync(Id);
        Router.Tell(new Signal.Discovered(Address));
        ExpectMsg(new Dialed(Address));

        ExpectTimer().Fire();

        ExpectMsg(new Dialed(Address));
        Assert.Equal("nobody is there", Assert.Single(Outputs.Status.Peers).LastError);
    }

    [Fact]
    public async Task After_a_restart_it_dials_the_addresses_that_were_discovered_meanwhile()
    {
        await StartAsync(Id);
        Outputs.Facts.Discovered.Add(Address, this);

        await RestartAsync(Id);

        ExpectMsg(new Dialed(Address));
    }
}
