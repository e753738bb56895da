using Gossip.Actors.Protocol.AntiEntropy.Sets;

namespace Gossip.Fuzz.Targets;

/// <summary>Which decoders are fuzzed? A new one is a class, and one line here.</summary>
internal static class AllTargets
{
    public static IReadOnlyList<Target> Make() =>
    [
        new FrameTarget(),
        new EnvelopeTarget(),
        new CompressedFrameTarget(),
        new MessageTarget(isBeforeHello: false),
        new MessageTarget(isBeforeHello: true),
        new HeaderTarget(),
        new PayloadCountTarget(),
        new PayloadsTarget(),
        new EntryTarget(),
        new ProofTarget(),
        new PolicyTarget(),
        new ErasureTarget(),
        new AttestationTarget(),
        new GroupStatusTarget(),
        new CursorTarget(),
        new SnapshotTarget(),
        new MqttPacketsTarget(),
        new MqttNamesTarget(),
        new MqttSessionTarget(),
        new MqttConnectionTarget(),
        new DidTarget(),
        new KeyTarget(),
        new CertificateTarget(),
        new PemTarget(),
        new HoconTarget(),
        new PublishBodyTarget(),
        new JsonBodyTarget(),
        new QueryTarget(),
        new PublishKeyTarget(),
        new TopicNameTarget(),
        new AddressTarget(),
        new KeyedRowsTarget(),
        .. Reconcilers.All.Select(method => new ReconciliationTarget(method)),
    ];

    /// <summary>Null when there is none of this name.</summary>
    public static Target? Find(string name) =>
        Make().FirstOrDefault(target => target.Name == name);
}
