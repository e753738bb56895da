using Gossip.Actors;
using Gossip.Actors.Hosting;
using LimitedService;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

switch (args)
{
    case ["flood", var directory, var groups]:
        await Flood.RunAsync(directory, int.Parse(groups, provider: null));
        return 0;

    case ["seat", var database, var ending]:
        var shared = new GossipOptions { SharedDatabase = database, Listen = "127.0.0.1:0" };
        await RunAsync(shared, services => services.AddHostedService<Display>());
        if (ending == "starts-again")
        {
            await RunAsync(shared, services => services.AddHostedService<Quitter>());
        }

        return ending == "returns-7" ? 7 : 0;

    case ["no-rewriting", var database]:
        AppContext.SetSwitch("Npgsql.EnableSqlRewriting", false);
        await RunAsync(
            new() { SharedDatabase = database, Listen = null },
            services => services.AddHostedService<Quitter>());
        return 0;

    case ["store", var directory, "TestServer"]:
        var test = WebApplication.CreateBuilder();
        test.WebHost.UseTestServer();
        test.Services.AddGossip(new GossipOptions { DataDirectory = directory, Listen = null });
        test.Services.AddHostedService<StoreVictim>();
        await RunHostAsync(test.Build());
        return 0;

    case ["store", var directory, var behavior]:
        await RunAsync(new() { DataDirectory = directory, Listen = null }, services => services
            .AddHostedService<StoreVictim>()
            .Configure<HostOptions>(host => host.BackgroundServiceExceptionBehavior =
                Enum.Parse<BackgroundServiceExceptionBehavior>(behavior)));
        return 0;

    default:
        return 2;
}

static Task RunAsync(GossipOptions options, Action<IServiceCollection> configure)
{
    var builder = Host.CreateApplicationBuilder();
    builder.Services.AddGossip(options);
    configure(builder.Services);
    return RunHostAsync(builder.Build());
}

// Many programs log what ends their host, and then return as usual.
static async Task RunHostAsync(IHost host)
{
    try
    {
        await host.RunAsync();
    }
    catch (GossipException e)
    {
        Console.WriteLine($"Caught {e.Code}");
    }

    Console.WriteLine("Main goes on");
}
