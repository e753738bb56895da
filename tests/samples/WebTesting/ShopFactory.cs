using Gossip.Actors;
using Gossip.TestKit;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Samples.WebTesting;

/// <summary>Stands for the entry point of the application under test.</summary>
public sealed class Program;

public sealed class ShopFactory : WebApplicationFactory<Program>
{
    public TestClock Clock { get; } = new();

    public Task WaitUntilIdleAsync() =>
        Services.GetRequiredService<GossipNode>().WaitUntilIdleAsync();

    protected override void ConfigureWebHost(IWebHostBuilder builder) => builder
        .UseSetting("Gossip:Listen", "none")
        .UseSetting("Gossip:Bootstrap", "none")
        .UseSetting("Gossip:DataDirectory", "none")
        .UseSetting("Gossip:SharedDatabase", "none")
        .ConfigureServices(services => services.AddSingleton<TimeProvider>(Clock));
}
