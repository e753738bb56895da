using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Samples.Manual;

/// <summary>The example of docs/monitoring.md. MapGossipTests runs such an application.</summary>
public static class MonitoringPage
{
    public static WebApplication Build(WebApplicationBuilder builder)
    {
        builder.Services.AddAuthorizationBuilder()
            .AddPolicy("operators", policy => policy.RequireRole("operator"));

        var app = builder.Build();
        app.MapGossip("/gossip").RequireAuthorization("operators");
        return app;
    }
}
