#pragma warning disable CS0618 // These tests use the library as programs for release 228347b do.

using System.Reflection;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Actors.Trust;
using Gossip.Samples.Release228347b;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Obsolete;

/// <summary>Checks that code written for release 228347b compiles and works.</summary>
public sealed class ObsoleteApiTests : IDisposable
{
    private static readonly TopicName Topic = new("news");

    private readonly CancellationTokenSource _deadline =
        new(TimeSpan.FromMinutes(3), TimeProvider.System);

    public void Dispose() => _deadline.Dispose();

    [Fact]
    public async Task The_hosting_sample_runs_its_topic_actor() =>
        Assert.Equal("2 words in the host\n", await OutputOfAsync(HostingSample.RunAsync));

    [Fact]
    public async Task The_subscription_sample_reports_its_lag() => Assert.Equal(
        "billed one\nbilled two\ngoes on after 2, 1 behind\nafter a reset 3 behind\n",
        await OutputOfAsync(NamedSubscriptionSample.RunAsync));

    [Fact]
    public void Option_classes_convert_in_both_directions()
    {
        var options = new GossipOptions
        {
            Times = new GossipTimes { RoundInterval = TimeSpan.FromSeconds(2) },
            Sizes = new GossipSizes { PayloadBytesMax = 10 },
            Retention = new GossipRetention { Protected = [Topic] },
            Rates = new GossipRates { PeerPulls = 7 },
            Reputation = new GossipReputation { BanScore = 200 },
            Trust = new GossipTrust { KnownMin = 0.2 },
        };
        Assert.Equal(TimeSpan.FromSeconds(2), options.Times.RoundInterval);
        Assert.Equal(10, options.Sizes.PayloadBytesMax);
        Assert.Equal(Topic, Assert.Single(options.Retention.Protected).Name);
        Assert.Equal(7, options.Rates.PeerPulls);
        Assert.Equal(200, options.Reputation.BanScore);

        GossipTrust trust = options.Trust;
        Assert.Equal(TrustClass.Isolated, trust.ClassOf(Score.Of(0.15)));

        // A setting that the former class does not have must survive the round trip.
        GossipSizes sizes = options.Sizes with { TracesMax = 5 };
        GossipLimitOptions changed = sizes with { EventsMax = 6 };
        Assert.Equal((10, 5, 6), (changed.PayloadBytesMax, changed.TracesMax, changed.EventsMax));
        Assert.Equal(options.Sizes.EventsMax, sizes.EventsMax);
    }

    [Theory]
    [InlineData(typeof(GossipTimes), typeof(GossipTimeoutOptions), 15)]
    [InlineData(typeof(GossipSizes), typeof(GossipLimitOptions), 21)]
    [InlineData(typeof(GossipRetention), typeof(GossipRetentionOptions), 6)]
    [InlineData(typeof(GossipRates), typeof(GossipRateLimitOptions), 9)]
    [InlineData(typeof(GossipReputation), typeof(GossipReputationOptions), 10)]
    [InlineData(typeof(GossipTrust), typeof(GossipTrustOptions), 4)]
    public void Each_former_option_forwards_to_the_option_of_its_name(
        Type former, Type current, int count)
    {
        Assert.NotNull(former.GetCustomAttribute<ObsoleteAttribute>());
        Assert.Equal(count, former.GetProperties().Length);
        Assert.All(former.GetProperties(), property =>
        {
            var options = Activator.CreateInstance(former);
            var expected = Activator.CreateInstance(current);
            var value = OtherThan(property.GetValue(options));
            property.SetValue(options, value);
            current.GetProperty(property.Name)!.SetValue(expected, value);

            Assert.Equal(value, property.GetValue(options));
            Assert.Equal(
                expected, former.GetMethod("op_Implicit", [former])!.Invoke(null, [options]));
        });
    }

    [Fact]
    public async Task A_node_uses_the_keys_and_the_store_of_its_parts()
    {
        using var keys = EcKeys.Generate();
        await using var store = new MemoryStore();
        await using var node = await GossipNode.StartAsync(
            new GossipOptions { Listen = "127.0.0.1:0", Topics = [Topic] },
            new GossipParts { Keys = keys, Store = store },
            NullLoggerFactory.Instance, TimeProvider.System, _deadline.Token);
        var receipt = await node.PublishAsync(Topic, "hello"u8.ToArray(), _deadline.Token);

        Assert.Equal(keys.Self, node.Did);
        Assert.NotNull(await store.FindAsync(receipt.Entry, _deadline.Token));
        Assert.True(keys.Verify(node.Did, receipt.Entry, keys.Sign(receipt.Entry)));
    }

    [Fact]
    public async Task Parts_pass_on_custom_keys_a_transport_a_passphrase_and_a_trust_source()
    {
        using var keys = EcKeys.Generate();
        await using var node = await GossipNode.StartAsync(
            new GossipOptions { Listen = null, Trust = new GossipTrust { Enabled = TrustMode.On } },
            NullLoggerFactory.Instance, TimeProvider.System, _deadline.Token);
        var parts = new GossipParts
        {
            Keys = new CustomKeys(keys),
            Transport = new TcpTransport(
                keys, new GossipTimes(), new GossipSizes(), TimeProvider.System),
            KeyPassphrase = new("a long passphrase"),
            Trust = node.Trust,
        };
        GossipDependencies converted = parts;

        Assert.Same(parts.Keys, converted.Signer);
        Assert.Same(parts.Transport, converted.Transport);
        Assert.Same(parts.KeyPassphrase, converted.KeyPassphrase);
        Assert.Same(parts.Trust, converted.Trust);
    }

    [Fact]
    public async Task WithParts_accepts_a_lambda_or_a_delegate_that_returns_parts()
    {
        using var keys = EcKeys.Generate();
        Func<IServiceProvider, GossipParts> parts = _ => new() { Keys = keys };

        Assert.Equal(keys.Self, await HostedDidAsync(builder => builder.WithParts(parts)));
        Assert.Equal(keys.Self, await HostedDidAsync(builder =>
            builder.WithParts(_ => new GossipParts { Keys = keys })));
        Assert.Equal(keys.Self, await HostedDidAsync(builder =>
            builder.WithParts(_ => new() { Keys = keys })));
    }

#pragma warning restore CS0618 // From here on, binding to an obsolete member fails the build.

    [Fact]
    public async Task A_target_typed_new_still_creates_the_current_dependencies()
    {
        using var signer = P256Signer.Generate();
        await using var node = await GossipNode.StartAsync(
            new() { Listen = null, Times = new() }, new() { Signer = signer },
            NullLoggerFactory.Instance, TimeProvider.System, _deadline.Token);

        Assert.Equal(signer.Self, node.Did);
        Assert.Equal(signer.Self, await HostedDidAsync(builder =>
            builder.WithParts(_ => new() { Signer = signer })));
    }

    private async Task<Did> HostedDidAsync(Action<GossipBuilder> configure)
    {
        var services = new ServiceCollection();
        configure(services.AddGossip(new GossipOptions { Listen = null }));
        await using var provider = services.BuildServiceProvider();
        foreach (var service in provider.GetServices<IHostedService>())
        {
            await service.StartAsync(_deadline.Token);
        }

        return provider.GetRequiredService<GossipNode>().Did;
    }

    private async Task<string> OutputOfAsync(Func<TextWriter, CancellationToken, Task> sample)
    {
        await using var output = new StringWriter { NewLine = "\n" };
        await sample(output, _deadline.Token);
        return output.ToString();
    }

    private static object OtherThan(object? value) => value switch
    {
        bool flag => !flag,
        int number => number + 1,
        long number => number + 1,
        double number => number + 0.01,
        TimeSpan time => time + TimeSpan.FromSeconds(1),
        TrustMode => TrustMode.Off,
        _ => new TopicRef[] { Topic },
    };

    [Obsolete("It implements an obsolete interface.")]
    private sealed class CustomKeys(IKeys inner) : IKeys
    {
        public Did Self => inner.Self;

        public byte[] Sign(EntryId id) => inner.Sign(id);

        public bool Verify(Did author, EntryId id, ReadOnlySpan<byte> signature) =>
            inner.Verify(author, id, signature);
    }
}
