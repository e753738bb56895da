using Gossip.Host.Node;

namespace Gossip.Host.Tests.Node;

/// <summary>The runtime is given only a profile that is as it was written.</summary>
public sealed class StartupProfileTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("recorded", true)]
    [InlineData("changed", false)]
    public void A_profile_is_kept_unless_it_has_changed(string found, bool isKept)
    {
        var file = Path.Combine(_directory.FullName, StartupProfile.Name);
        File.WriteAllText(file, "recorded");
        StartupProfile.End(_directory.FullName);
        File.WriteAllText(file, found);
        StartupProfile.DiscardIfChanged(file);
        Assert.Equal(isKept, File.Exists(file));
    }
}
