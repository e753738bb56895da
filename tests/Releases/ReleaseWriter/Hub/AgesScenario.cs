namespace Gossip.Tests.Releases;

/// <summary>
/// Lets the hub copy an entry that a member has had for five hours. That happens three days before
/// the other scenarios, so the hub afterward records a jump of its clock.
/// </summary>
internal static class AgesScenario
{
    private static readonly TimeSpan Copied = TimeSpan.FromDays(-3);

    public static async Task WriteAsync(ReleaseHub hub)
    {
        var directory = Directory.CreateTempSubdirectory("gossip-member-");
        try
        {
            await CopyAsync(hub, directory.FullName);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static async Task CopyAsync(ReleaseHub hub, string directory)
    {
        var topic = ReleaseAges.Topic;
        var ofHub = hub.Options with
        {
            Topics = [topic],
            MemberSecretFile = Path.Combine(directory, "member.secret"),
        };
        var ofMember = ofHub with
        {
            NodeName = "member",
            DataDirectory = Path.Combine(directory, "data"),
            Database = null,
            Listen = HubScenario.Listen,
        };
        hub.Clock = new(Copied - TimeSpan.FromHours(5));
        await using (var author = await hub.StartAsync(ofMember))
        {
            await author.PublishAsync(topic.Value, "old");
            await author.PublishAsync(topic.Value, "also old");
        }

        hub.Clock = new(Copied);
        await using var member = await hub.StartAsync(ofMember);
        await using var node = await hub.StartAsync(ofHub with { Bootstrap = [member.Address!] });
        await ReleaseHub.ReadUntilAsync(node, topic.Value, "also old");
    }
}
