import{e as o,f as r}from"./chunk-UB66WIN5.js";import"./chunk-NQB3SOMO.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
