using Gossip.Actors.Protocol;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Storage;

/// <summary>This part: whom the node keeps out.</summary>
public abstract partial class StoreContract
{
    [StoreFact]
    [Row("D13")]
    public async Task Exclusions_are_kept_by_identity_and_kind_and_replaced_as_a_whole()
    {
        Assert.Empty(await Store.ExclusionsAsync(Go));
        var ban = new DenylistEntry(Some.Author(2), DenylistKind.Ban, "a wrong signature", 5, 9);
        var block = new DenylistEntry(Some.Author(2), DenylistKind.Block, "no reason", 6, null);
        var other = new DenylistEntry(Some.Author(1), DenylistKind.Ban, "", 7, long.MaxValue);
        await Store.WriteExclusionAsync(block, Go);
        await Store.WriteExclusionAsync(ban with { Until = 8, Reason = "another" }, Go);
        await Store.WriteExclusionAsync(other, Go);
        await Store.WriteExclusionAsync(ban, Go);

        Store = await ReopenAsync(Store);
        Assert.Equal([other, ban, block], (await Store.ExclusionsAsync(Go)).AsEnumerable());

        await Store.RemoveExclusionAsync(ban.Did, DenylistKind.Ban, Go);
        await Store.RemoveExclusionAsync(other.Did, DenylistKind.Block, Go);
        await Store.RemoveExclusionAsync(Some.Author(9), DenylistKind.Ban, Go);
        Store = await ReopenAsync(Store);
        Assert.Equal([other, block], (await Store.ExclusionsAsync(Go)).AsEnumerable());
    }
}
