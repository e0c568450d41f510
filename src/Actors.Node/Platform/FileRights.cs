using System.Runtime.InteropServices;
using System.Security.AccessControl;
using System.Security.Principal;

namespace Actors.Node.Platform;

/// <summary>Who may read a file: its owner and mode, or its access list on Windows.</summary>
internal static partial class FileRights
{
    /// <summary>Creates a file that only this user can read.</summary>
    public static FileStream CreateSecret(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            return new(path, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = Own });
        }

        using var self = WindowsIdentity.GetCurrent();
        var rights = new FileSecurity();
        rights.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        rights.AddAccessRule(new FileSystemAccessRule(self.User!, FileSystemRights.FullControl, AccessControlType.Allow));
        return new FileInfo(path).Create(FileMode.CreateNew, FileSystemRights.FullControl, FileShare.None, 4096, FileOptions.None, rights);
    }

    public static void Copy(string from, string to)
    {
        if (!OperatingSystem.IsWindows())
        {
            if (OperatingSystem.IsLinux())
                CopyOwner(from, to);
            File.SetUnixFileMode(to, File.GetUnixFileMode(from));
            return;
        }

        // Only a list that was changed is written, so the one that was read does not do.
        var (read, rights) = (new FileSecurity(from, AccessControlSections.Access), new FileSecurity());
        rights.SetSecurityDescriptorBinaryForm(read.GetSecurityDescriptorBinaryForm(), AccessControlSections.Access);
        new FileInfo(to).SetAccessControl(rights);
    }

    // Only root may give a file away. Another user keeps at least the group.
    private static void CopyOwner(string from, string to)
    {
        const int WorkingFolder = -100, UserAndGroup = 0x18, User = 5, Group = 6, Unchanged = -1;
        Span<int> status = stackalloc int[64];
        if (Status(WorkingFolder, from, 0, UserAndGroup, status) == 0 && ChangeOwner(to, status[User], status[Group]) != 0)
            _ = ChangeOwner(to, Unchanged, status[Group]);
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Status(int folder, string path, int flags, int fields, Span<int> status);

    [LibraryImport("libc", EntryPoint = "chown", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, int user, int group);
}
