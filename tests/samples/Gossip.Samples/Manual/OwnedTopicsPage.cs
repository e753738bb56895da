using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples.Manual;

/// <summary>The examples of docs/owned-topics.md.</summary>
public static class OwnedTopicsPage
{
    public static async Task RunAsync(TextWriter output, CancellationToken token)
    {
        await using var owner = await GossipNode.StartAsync(
            new GossipOptions { Listen = "127.0.0.1:0", AllowInMemory = true },
            new GossipDependencies { Messages = new MessageTypes().Add<SalaryPaid>("salary-paid") },
            NullLoggerFactory.Instance, TimeProvider.System, token);
        var payroll = await CreatePayrollAsync(owner, []);

        using var host = BuildInstance(owner.Address!, payroll);
        await host.StartAsync(token);
        var invited = host.Services.GetRequiredService<GossipNode>().Did.ToString();
        var again = await CreatePayrollAsync(owner, [invited, invited]);
        await output.WriteLineAsync($"the same ref: {again == payroll}", token);

        await PayAsync(owner, payroll);
        var booked = host.Services.GetRequiredService<Channel<SalaryPaid>>();
        await output.WriteLineAsync(
            $"booked {(await booked.Reader.ReadAsync(token)).Employee}", token);
        await host.StopAsync(token);
    }

    public static async Task<string> CreatePayrollAsync(GossipNode node, string[] invitedDids)
    {
        var name = TopicName.Of("payroll", node.Did);
        var existing = (await node.TopicsAsync()).FirstOrDefault(status => status.Name == name);
        var topic = existing is null
            ? await node.Policies.CreateAsync("payroll", new PolicyTerms())
            : new TopicRef(existing.Id, name);

        foreach (var did in invitedDids)
        {
            await node.Policies.InviteAsync(name, Did.Parse(did), new TopicInvitation());
        }

        return topic.ToString();
    }

    public static async Task PayAsync(IGossipPublisher publisher, string payroll)
    {
        await publisher.PublishAsync(payroll, new SalaryPaid("Ada", 4200m));
    }

    public static async Task ChangeRightsAsync(
        GossipNode node, TopicName topic, Did auditor, Did standby, Did retired)
    {
        await node.Policies.InviteAsync(topic, auditor, new TopicInvitation { Writes = false });
        await node.Policies.AppointAsync(topic, standby, PolicyRole.Successor);
        await node.Policies.RevokeAsync(topic, retired);
    }

    private static IHost BuildInstance(string ownerAddress, string topic)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection([new("PayrollTopic", topic)]);
        builder.Services.AddSingleton(Channel.CreateBounded<SalaryPaid>(1));
        var gossip = builder.Services
            .AddGossip(new GossipOptions
            {
                Listen = "127.0.0.1:0",
                Bootstrap = [ownerAddress],
                AllowInMemory = true,
            })
            .AddMessage<SalaryPaid>("salary-paid");

        // The setting is absent until the owner has created the topic.
        var payroll = builder.Configuration["PayrollTopic"];
        if (payroll is not null)
        {
            gossip.WithConsumerGroup<Bookkeeper, SalaryPaid>(payroll, "bookkeeping");
        }

        return builder.Build();
    }

    public sealed record SalaryPaid(string Employee, decimal Amount);

    public sealed class Bookkeeper(Channel<SalaryPaid> booked) : IMessageHandler<SalaryPaid>
    {
        public Task HandleAsync(Message<SalaryPaid> message, CancellationToken cancellationToken) =>
            booked.Writer.WriteAsync(message.Value, cancellationToken).AsTask();
    }
}
