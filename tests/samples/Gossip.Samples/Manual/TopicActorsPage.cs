using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.Manual.TopicActors;

/// <summary>The examples of docs/topic-actors.md.</summary>
public static class TopicActorsPage
{
    public static async Task RunAsync(TextWriter output, CancellationToken token)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddSingleton<IMailService>(new PrintedMail(output));
        var gossip = builder.Services.AddGossip(
            new GossipOptions { Listen = null, AllowInMemory = true });
        gossip.AddMessage<Sale>("sale")
            .AddMessage<RevenueChanged>("revenue-changed")
            .WithTopicActor<Sales>("sales", name: "totals");
        gossip.WithTopicActor<Mailer>("sales", "mailer", new TopicActorOptions
        {
            OnFailure = FailurePolicy.DeadLetter("sales-dead", TimeSpan.FromMinutes(5)),
        });
        using var host = builder.Build();
        await host.StartAsync(token);
        var node = host.Services.GetRequiredService<GossipNode>();
        var sales = host.Services.GetRequiredService<IRequiredActor<Sales>>();

        var sale = new Sale("tea", 4.5m);
        var receipt = await node.PublishAsync("sales", sale, cancellationToken: token);
        await node.WaitForActorAsync("totals", receipt, token);
        var state = await sales.ActorRef.Ask<SalesState>(new GetSales(), token);

        await node.WaitForActorAsync("mailer", receipt, token);
        await output.WriteLineAsync($"{state.Orders} sold", token);
        await host.StopAsync(token);
    }

    private sealed class PrintedMail(TextWriter output) : IMailService
    {
        public Task SendAsync(string id, Sale sale, CancellationToken token) =>
            output.WriteLineAsync($"mail about {sale.Item}", token);
    }
}

public interface IMailService
{
    Task SendAsync(string id, Sale sale, CancellationToken token);
}

public sealed record Sale(string Item, decimal Amount);

public sealed record RevenueChanged(decimal Revenue);

public sealed record GetSales;

public sealed record SalesState(int Orders, decimal Revenue);

public sealed class Sales : TopicActor<Sale>
{
    private SalesState _state = new(0, 0);

    public Sales()
    {
        State(() => _state, state => _state = state);
        Receive<GetSales>(_ => Sender.Tell(_state));
    }

    protected override Task OnMessageAsync(Sale message, CancellationToken stop)
    {
        _state = new(_state.Orders + 1, _state.Revenue + message.Amount);
        PublishMessage("revenue", new RevenueChanged(_state.Revenue));
        return Task.CompletedTask;
    }
}

public sealed class Mailer : TopicActor<Sale>
{
    private readonly IMailService _mail;

    public Mailer(IMailService mail)
    {
        _mail = mail;
        Stateless();
    }

    protected override Task OnMessageAsync(Sale message, CancellationToken stop) =>
        IsReplaying
            ? Task.CompletedTask
            : _mail.SendAsync(CurrentMessage.IdempotencyKey, message, stop);
}

/// <summary>Version 2 of <see cref="Sales"/>, which has renamed a member of its state.</summary>
public sealed class SalesVersion2 : TopicActor<Sale>
{
    private Totals _state = new(0, 0);

    public SalesVersion2()
    {
        State(() => _state, state => _state = state, version: 2, upgrade: (from, old) => new(
            Sold: old.GetProperty("Orders").GetInt32(),
            Revenue: old.GetProperty("Revenue").GetDecimal()));
    }

    protected override Task OnMessageAsync(Sale message, CancellationToken stop)
    {
        _state = new(_state.Sold + 1, _state.Revenue + message.Amount);
        return Task.CompletedTask;
    }

    private sealed record Totals(int Sold, decimal Revenue);
}
