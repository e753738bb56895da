using Gossip.Actors.Platform.Files;
using Gossip.Actors.Storage;
using Gossip.Tests.Storage;

namespace Gossip.Tests.Runtime;

[Slow]
public sealed class PrivateFileOwnerTests
{
    /// <summary>As in <c>gossip token create --out FILE</c>, when another user has made FILE.
    /// </summary>
    [ShellFact("test $(id -u) = 0; test $(uname) = Linux")]
    public void A_secret_that_root_may_not_write_over_a_file_is_not_given_to_its_owner()
    {
        using var directory = new TestDirectory();
        var (path, other) = (directory.File("token"), new FileOwner(1234, 1235));
        using (var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write))
        {
            Assert.True(other.TryApplyTo(file));
        }

        Assert.Throws<IOException>(() => PrivateFile.Write(path, "secret", replaces: false));

        var owned = Directory.GetFiles(directory.Path).Where(name => FileOwner.Of(name) == other);
        Assert.Equal("", File.ReadAllText(Assert.Single(owned)));
    }
}
