using Gossip.AspNetCore.Tests.SignalR;
using Gossip.Host.Tests.Lifecycle.Instances;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Host.Tests.Lifecycle.Checks;

/// <summary>The last message of a hub reaches the peer's client, or a warning is logged.</summary>
internal sealed class SignalRCheck(Site site, Peer peer) : FeatureCheck
{
    public override async Task SendLastAsync(Instance instance)
    {
        var hub = instance.Services.GetRequiredService<IHubContext<WebShop.NewsHub>>();
        await hub.Clients.All.SayAsync("last");
    }

    public override async Task VerifyEndAsync(Instance ended)
    {
        if (!site.Log.HasWarned("Gossip.AspNetCore.SignalR"))
        {
            await peer.Client.ExpectAsync("last");
        }
    }
}
