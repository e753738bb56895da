using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace Gossip.Actors.Platform.Files;

/// <summary>
/// Creates files and folders with the Windows equivalent of mode 0600: nothing is inherited, and
/// only the current user, SYSTEM and the administrators have access.
/// </summary>
[SupportedOSPlatform("windows")]
internal static class WindowsAcl
{
    /// <summary>The accounts NT SERVICE\NAME. S-1-5-80-0 is the group of all of them.</summary>
    private const string ServicePrefix = "S-1-5-80-";

    public static FileStream CreateFile(
        string path, FileMode mode, FileOptions options, int bufferSize)
    {
        var file = new FileInfo(path);
        return file.Create(
            mode,
            FileSystemRights.Write | FileSystemRights.ReadAttributes | FileSystemRights.Synchronize,
            FileShare.Read,
            Math.Max(bufferSize, 1), // This overload refuses 0; 1 also means no buffer.
            options,
            Restrict(new FileSecurity(), file.Directory, InheritanceFlags.None));
    }

    public static void CreateFolder(string path)
    {
        const InheritanceFlags Contents =
            InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit;
        if (new DirectoryInfo(path) is { Exists: false } folder)
        {
            folder.Create(Restrict(new DirectorySecurity(), folder.Parent, Contents));
        }
    }

    private static T Restrict<T>(T security, DirectoryInfo? parent, InheritanceFlags inheritance)
        where T : FileSystemSecurity
    {
        using var user = WindowsIdentity.GetCurrent();
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        Allow(user.User!, FileSystemRights.FullControl);
        Allow(WellKnown(WellKnownSidType.LocalSystemSid), FileSystemRights.FullControl);
        Allow(WellKnown(WellKnownSidType.BuiltinAdministratorsSid), FileSystemRights.FullControl);
        foreach (var rule in ServiceRules(parent))
        {
            Allow(rule.IdentityReference, rule.FileSystemRights);
        }

        return security;

        void Allow(IdentityReference account, FileSystemRights rights) =>
            security.AddAccessRule(new(
                account, rights, inheritance, PropagationFlags.None, AccessControlType.Allow));
    }

    private static SecurityIdentifier WellKnown(WellKnownSidType type) => new(type, null);

    /// <summary>
    /// A service keeps the access that it has to the folder. Otherwise it could not read a token
    /// file that an administrator has changed, or a data directory that one has restored.
    /// </summary>
    private static FileSystemAccessRule[] ServiceRules(DirectoryInfo? folder)
    {
        if (folder is not { Exists: true })
        {
            return [];
        }

        try
        {
            return
            [
                .. folder.GetAccessControl(AccessControlSections.Access)
                    .GetAccessRules(true, true, typeof(SecurityIdentifier))
                    .Cast<FileSystemAccessRule>()
                    .Where(IsForOneService),
            ];
        }
        catch (Exception e) when (e is UnauthorizedAccessException or NotSupportedException
            or InvalidOperationException)
        {
            // The folder's list cannot be read, or its file system has none.
            return [];
        }
    }

    /// <summary>A rule with generic rights is left out, because .NET cannot create one.</summary>
    private static bool IsForOneService(FileSystemAccessRule rule) =>
        rule.AccessControlType == AccessControlType.Allow
        && (rule.FileSystemRights & ~FileSystemRights.FullControl) == 0
        && rule.IdentityReference.Value is not (ServicePrefix + "0") and var sid
        && sid.StartsWith(ServicePrefix, StringComparison.Ordinal);
}
