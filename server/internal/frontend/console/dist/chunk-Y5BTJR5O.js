import{e as o,f as r}from"./chunk-2Q4NRQG5.js";import"./chunk-VFI36SNS.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
